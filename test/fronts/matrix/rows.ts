import { amqp } from './drivers/amqp.ts';
import { classic } from './drivers/classic.ts';
import type { Driver } from './drivers/driver.ts';
import { grpc } from './drivers/grpc.ts';
import { mqtt } from './drivers/mqtt.ts';
import { native } from './drivers/native.ts';
import { stomp } from './drivers/stomp.ts';

/** The driver of each front, by the name of its folder in `src/fronts`. */
export const drivers: Readonly<Record<string, Driver>> = {
  amqp,
  mqtt,
  native,
  remoting: classic,
  rocketmq5: grpc,
  stomp,
};

export interface Row {
  readonly name: string;
  readonly driver: Driver;
  /** The WebSocket subprotocol, or undefined for TCP. */
  readonly webSocket?: string;
}

export const rows = Object.entries(drivers).flatMap(([name, driver]): Row[] => {
  const { webSocket } = driver;
  return [
    { name, driver },
    ...(webSocket === undefined ? [] : [{ name: `${name} over WebSocket`, driver, webSocket }]),
  ];
});
