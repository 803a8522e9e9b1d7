//! Runs the cases of `../README.md` with the official Rust client. It has no push consumer, so a simple consumer is used.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::env;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::{Duration, Instant, UNIX_EPOCH};

use anyhow::{Result, ensure};
use rocketmq::conf::{ClientOption, ProducerOption, SimpleConsumerOption};
use rocketmq::model::common::{FilterExpression, FilterType};
use rocketmq::model::message::{MessageBuilder, MessageView};
use rocketmq::model::transaction::{Transaction, TransactionResolution};
use rocketmq::{Producer, SimpleConsumer};
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::{interval, sleep, timeout};

const CASE_LIMIT: Duration = Duration::from_secs(60);
const INVISIBLE: Duration = Duration::from_secs(10);
/// How long a receive waits for a first message.
const POLL: Duration = Duration::from_secs(5);

/// The command-line arguments.
#[derive(Clone)]
struct Cluster {
    endpoints: String,
    name: String,
}

impl Cluster {
    fn client(&self) -> ClientOption {
        let mut option = ClientOption::default();
        option.set_access_url(self.endpoints.replace(';', ","));
        option.set_long_polling_timeout(POLL);
        option
    }

    async fn producer(&self) -> Result<Producer> {
        let mut producer = Producer::new(ProducerOption::default(), self.client())?;
        producer.start().await?;
        Ok(producer)
    }

    /// Builds a message for the topic of this kind, with a number as its body.
    fn message(&self, kind: &str, number: usize) -> MessageBuilder {
        MessageBuilder::builder()
            .set_topic(format!("{}-{kind}", self.name))
            .set_body(number.to_string().into_bytes())
    }

    async fn subscribe(&self, case: &str, kind: &str, tags: &str) -> Result<Subscription> {
        let mut option = SimpleConsumerOption::default();
        option.set_consumer_group(format!("{}-{case}", self.name));
        let mut consumer = SimpleConsumer::new(option, self.client())?;
        consumer.start().await?;
        Ok(Subscription {
            consumer,
            topic: format!("{}-{kind}", self.name),
            filter: FilterExpression::new(FilterType::Tag, tags),
        })
    }
}

struct Subscription {
    consumer: SimpleConsumer,
    topic: String,
    filter: FilterExpression,
}

impl Subscription {
    async fn receive(&self) -> Result<Vec<MessageView>> {
        let (topic, filter) = (&self.topic, &self.filter);
        let messages = self.consumer.receive_with(topic, filter, 32, INVISIBLE);
        Ok(messages.await?)
    }

    /// Receives and acknowledges messages until no more arrive.
    async fn drain(&self) -> Result<Vec<MessageView>> {
        let mut all = vec![];
        loop {
            let messages = self.receive().await?;
            if messages.is_empty() {
                return Ok(all);
            }
            for message in &messages {
                self.consumer.ack(message).await?;
            }
            all.extend(messages);
        }
    }
}

fn number(message: &MessageView) -> Result<usize> {
    Ok(str::from_utf8(message.body())?.parse()?)
}

fn expect(messages: &[MessageView], expected: impl IntoIterator<Item = usize>) -> Result<()> {
    let expected = Vec::from_iter(expected);
    let mut numbers = messages.iter().map(number).collect::<Result<Vec<_>>>()?;
    numbers.sort();
    ensure!(numbers == expected, "{numbers:?} arrived, not {expected:?}");
    Ok(())
}

async fn receive(cluster: Cluster) -> Result<()> {
    let keys = |n| vec![format!("key-{n}"), "key".into()];
    let properties = |n| HashMap::from([("key".into(), format!("{n}")), ("ü".into(), "ß".into())]);
    let producer = cluster.producer().await?;
    for n in 0..20 {
        let message = cluster.message("normal", n).set_tag("receive");
        let message = message.set_keys(keys(n)).set_properties(properties(n));
        producer.send(message.build()?).await?;
    }
    let subscription = cluster.subscribe("receive", "normal", "receive").await?;
    let messages = subscription.drain().await?;
    let acknowledged = Instant::now();
    expect(&messages, 0..20)?;
    for message in &messages {
        let n = number(message)?;
        let as_sent = message.tag() == Some("receive")
            && message.keys() == keys(n)
            && *message.properties() == properties(n);
        ensure!(as_sent && message.delivery_attempt() == 1, "{message:?}");
    }
    while acknowledged.elapsed() < Duration::from_secs(12) {
        expect(&subscription.receive().await?, [])?;
    }
    producer.shutdown().await?;
    Ok(subscription.consumer.shutdown().await?)
}

async fn filter(cluster: Cluster) -> Result<()> {
    let producer = cluster.producer().await?;
    for n in 0..30 {
        let message = cluster.message("normal", n).set_tag(["a", "b", "c"][n % 3]);
        let message = message.set_properties(HashMap::from([("n", n.to_string())]));
        producer.send(message.build()?).await?;
    }
    let tags = cluster.subscribe("filter", "normal", "a || b").await?;
    expect(&tags.drain().await?, (0..30).filter(|n| n % 3 < 2))?;
    let mut sql = cluster.subscribe("filter-sql", "normal", "").await?;
    sql.filter = FilterExpression::new(FilterType::Sql, "n > 5");
    expect(&sql.drain().await?, 6..30)
}

async fn fifo(cluster: Cluster) -> Result<()> {
    let groups = ["a", "b", "c"];
    let producer = cluster.producer().await?;
    for n in 0..20 {
        for group in groups {
            let message = cluster.message("fifo", n).set_message_group(group);
            producer.send(message.build()?).await?;
        }
    }
    let subscription = cluster.subscribe("fifo", "fifo", "*").await?;
    let mut consumed = BTreeMap::<_, Vec<_>>::new();
    while consumed.values().map(Vec::len).sum::<usize>() < 60 {
        let mut failed = HashSet::new();
        for message in subscription.receive().await? {
            let group = message.message_group().unwrap_or_default().to_owned();
            let n = number(&message)?;
            if group == "b" && n == 5 && message.delivery_attempt() == 1 {
                failed.insert(group.clone());
            }
            // Messages after a failed one in the same group stay unacknowledged, so they are redelivered after it.
            if !failed.contains(&group) {
                subscription.consumer.ack(&message).await?;
                consumed.entry(group).or_default().push(n);
            }
        }
    }
    let expected = groups.map(|group| (group.to_owned(), Vec::from_iter(0..20)));
    ensure!(consumed == BTreeMap::from(expected), "{consumed:?}");
    Ok(())
}

async fn delay(cluster: Cluster) -> Result<()> {
    let producer = cluster.producer().await?;
    // The client supports only whole seconds.
    let due = UNIX_EPOCH.elapsed()?.as_secs() + 6;
    let message = cluster.message("delay", 0);
    let message = message.set_delivery_timestamp(due as i64);
    producer.send(message.build()?).await?;
    let subscription = cluster.subscribe("delay", "delay", "*").await?;
    let mut messages = vec![];
    while messages.is_empty() {
        messages = subscription.receive().await?;
    }
    let late = UNIX_EPOCH.elapsed()?.as_secs_f64() - due as f64;
    ensure!(
        (0.0..5.0).contains(&late),
        "arrived {late:.3} s after its time"
    );
    expect(&messages, [0])
}

async fn transaction(cluster: Cluster) -> Result<()> {
    let mut option = ProducerOption::default();
    option.set_topics(vec![format!("{}-transaction", cluster.name)]);
    let checker = Box::new(|_, _| TransactionResolution::COMMIT);
    let mut producer = Producer::new_transaction_producer(option, cluster.client(), checker)?;
    producer.start().await?;
    // Enough sends to reach every broker, because the client picks queues round-robin.
    for n in 0..12 {
        let message = cluster.message("transaction", n).enable_transaction();
        let transaction = producer.send_transaction_message(message.build()?).await?;
        match n % 3 {
            0 => transaction.commit().await?,
            1 => transaction.rollback().await?,
            _ => {} // left open
        }
    }
    let sent = Instant::now();
    let subscription = cluster.subscribe("transaction", "transaction", "*").await?;
    let mut messages = vec![];
    while messages.len() < 8 && sent.elapsed() < Duration::from_secs(30) {
        messages.extend(subscription.drain().await?);
    }
    expect(&messages, (0..12).filter(|n| n % 3 != 1))
}

async fn push(cluster: Cluster) -> Result<()> {
    let producer = cluster.producer().await?;
    for n in 0..100 {
        let message = cluster.message("normal", n).set_tag("push");
        producer.send(message.build()?).await?;
    }
    let subscription = cluster.subscribe("push", "normal", "push").await?;
    let mut consumed = HashSet::new();
    while consumed.len() < 100 {
        for message in subscription.receive().await? {
            let (n, attempt) = (number(&message)?, message.delivery_attempt());
            if (n, attempt) == (50, 1) {
                continue; // failed
            }
            subscription.consumer.ack(&message).await?;
            let expected = if n == 50 { 2 } else { 1 };
            ensure!(attempt == expected, "{n} arrived with attempt {attempt}");
            ensure!(consumed.insert(n), "{n} was redelivered");
        }
    }
    Ok(())
}

async fn failover(cluster: Cluster) -> Result<()> {
    let producer = Arc::new(cluster.producer().await?);
    let subscription = cluster.subscribe("failover", "normal", "failover").await?;
    let (consumed, mut numbers) = mpsc::unbounded_channel();
    tokio::spawn(async move {
        while !consumed.is_closed() {
            let Ok(messages) = subscription.receive().await else {
                sleep(Duration::from_millis(100)).await;
                continue;
            };
            for message in messages {
                // If the ack fails, the message is redelivered, which this case allows.
                let _ = subscription.consumer.ack(&message).await;
                let _ = consumed.send(number(&message));
            }
        }
    });

    let mut sends = JoinSet::new();
    let mut ticks = interval(Duration::from_millis(20));
    for n in 0..1000 {
        ticks.tick().await;
        if n == 250 {
            println!("kill");
        }
        let (cluster, producer) = (cluster.clone(), producer.clone());
        sends.spawn(async move {
            // The client never retries a send itself. Each new attempt goes to the next queue in its route.
            for _attempt in 0..3 {
                let message = cluster.message("normal", n).set_tag("failover").build();
                if producer.send(message.ok()?).await.is_ok() {
                    return Some(n);
                }
            }
            None
        });
    }
    let sent = sends.join_all().await;
    let mut missing: HashSet<_> = sent.into_iter().flatten().collect();
    let failed = (750..1000).filter(|n| !missing.contains(n)).count();
    ensure!(failed == 0, "{failed} sends of the last 5 s failed");

    // The consumer acknowledges one message at a time, so it can be far behind on a slow host.
    while !missing.is_empty() {
        let next = timeout(2 * INVISIBLE, numbers.recv()).await.ok().flatten();
        let Some(n) = next else { break };
        missing.remove(&n?);
    }
    ensure!(missing.is_empty(), "acknowledged, but lost: {missing:?}");
    Ok(())
}

/// Runs a case in its own task, because the client panics if it cannot connect.
async fn run(case: &str, steps: impl Future<Output = Result<()>> + Send + 'static) -> bool {
    let chosen: Vec<_> = env::args().skip(3).collect();
    if !chosen.is_empty() && !chosen.iter().any(|each| each == case) {
        return true;
    }
    let outcome: Result<()> = async { tokio::spawn(timeout(CASE_LIMIT, steps)).await?? }.await;
    match &outcome {
        Ok(()) => println!("ok {case}"),
        Err(error) => println!("failed {case}: {error:#}"),
    }
    outcome.is_ok()
}

#[tokio::main]
async fn main() -> ExitCode {
    let mut arguments = env::args().skip(1);
    let (Some(endpoints), Some(name)) = (arguments.next(), arguments.next()) else {
        eprintln!("usage: tour ENDPOINTS NAME [CASE...]");
        return ExitCode::from(2);
    };
    let cluster = Cluster { endpoints, name };
    let mut good = run("receive", receive(cluster.clone())).await;
    println!("absent invisible: the client can not change the invisible duration");
    good &= run("filter", filter(cluster.clone())).await;
    good &= run("fifo", fifo(cluster.clone())).await;
    good &= run("delay", delay(cluster.clone())).await;
    println!("absent recall: the client can not recall a delayed message");
    good &= run("transaction", transaction(cluster.clone())).await;
    good &= run("push", push(cluster.clone())).await;
    good &= run("failover", failover(cluster)).await;
    ExitCode::from(u8::from(!good))
}
