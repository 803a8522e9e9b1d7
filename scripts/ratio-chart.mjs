// Draws the chart of docs/performance.md that compares Flotilla with other systems.
import { chart, colors, margin, readResults, text } from './chart-parts.mjs';

function bothSizes(name, label) {
  return [
    [`${name}-1024`, `${label}, 1 KiB`],
    [`${name}-128`, `${label}, 128 B`],
  ];
}

/** The result names and their labels, by peer. Latencies are omitted, because a lower ratio is better for them. */
const peers = {
  'RocketMQ (does not sync)': [
    ['rocketmq-grpc-send', 'gRPC sends'],
    ['rocketmq-grpc-consume', 'gRPC PushConsumer'],
    ['rocketmq-send', 'Classic sends'],
    ['rocketmq-consume', 'Classic push consumer'],
    ['rocketmq-consume-eighth', 'The same, topic with 1/8 of the log'],
  ],
  'Kafka with fsync': bothSizes('kafka-send-fsync', 'sendAll'),
  'Kafka (does not sync)': bothSizes('kafka-send', 'sendAll'),
  "Kafka's plain consumer": [
    ...bothSizes('kafka-reader', 'reader'),
    ...bothSizes('kafka-batches', 'reader.batches()'),
    ...bothSizes('kafka-run', 'consumer.run'),
  ],
  "Kafka's share group": [
    ...bothSizes('kafka-share', 'consumer.run'),
    ...bothSizes('kafka-share-async', 'consumer.run, async handler'),
  ],
  'NATS JetStream with fsync': [
    ['nats-sdk-one', 'One SDK send in flight'],
    ['mqtt-publish-nats', 'MQTT publishes'],
  ],
  'RabbitMQ quorum queue': [
    ['mqtt-publish-rabbitmq', 'MQTT publishes'],
    ['amqp-queue', 'AMQP 1.0 sends and receives'],
  ],
};

const ticks = [0.125, 0.25, 0.5, 1, 2, 4, 8];
const layout = { width: 820, plotLeft: 270, plotRight: 770, plotTop: 100, rowHeight: 19 };

/** The scale is logarithmic, so that half and twice the peer's rate have bars of the same length. */
function xOf(ratio) {
  const share = Math.log(ratio / ticks[0]) / Math.log(ticks.at(-1) / ticks[0]);
  if (!(share >= 0 && share <= 1)) throw new Error(`the ratio ${ratio} is outside the chart; add a tick`);
  return Math.round(layout.plotLeft + share * (layout.plotRight - layout.plotLeft));
}

function bar(y, numbers) {
  const ratios = ['median', 'min', 'max'].map((name) => numbers[`${name} ratio`]);
  const [x, minX, maxX] = ratios.map(xOf);
  const [median, min, max] = ratios.map((ratio) => ratio.toFixed(2));
  const parity = xOf(1);
  const isFaster = x >= parity;
  return [
    `<rect x="${Math.min(x, parity)}" y="${y - 11}" width="${Math.abs(x - parity)}" height="13" ` +
      `fill="${isFaster ? colors.good : colors.bad}"><title>${median} (${min} to ${max})</title></rect>`,
    `<path d="M${minX} ${y - 7.5}v6m0 -3H${maxX}m0 -3v6" fill="none" stroke="${colors.text}"/>`,
    isFaster ? text(maxX + 6, y, median) : text(minX - 6, y, median, 'text-anchor="end"'),
  ];
}

function axis(bottom) {
  const { plotTop } = layout;
  return [
    text(xOf(1) - 12, plotTop - 26, '← the peer is faster', 'text-anchor="end"'),
    text(xOf(1) + 12, plotTop - 26, 'Flotilla is faster →'),
    ...ticks.flatMap((tick) => [
      `<path d="M${xOf(tick)} ${plotTop}V${bottom}" stroke="${tick === 1 ? colors.text : colors.grid}"/>`,
      text(xOf(tick), plotTop - 6, tick, 'text-anchor="middle"'),
    ]),
  ];
}

export function ratioChart() {
  const { width, plotTop, rowHeight } = layout;
  const results = readResults();
  const rows = [];
  let y = plotTop - 8;
  for (const [peer, loads] of Object.entries(peers)) {
    y += rowHeight + 6;
    rows.push(text(margin, y, peer, 'font-weight="bold"'));
    for (const [name, label] of loads) {
      if (!results.has(name)) throw new Error(`no file in bench/results has the result ${name}`);
      y += rowHeight;
      rows.push(text(margin + 12, y, label), ...bar(y, results.get(name).numbers));
    }
  }
  const frame = {
    width,
    height: y + 24,
    title: "Flotilla's message rate divided by the peer's",
    subtitle:
      'Bars show the median and whiskers the range of all rounds, on a logarithmic scale. Flotilla syncs every send.',
  };
  return chart(frame, [...axis(y + 10), ...rows]);
}
