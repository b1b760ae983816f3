//! The application with the SDK for Rust (harness/applications.py), which has only simple consumers.

use std::sync::Arc;
use std::time::Duration;

use rocketmq::conf::{ClientOption, ProducerOption, SimpleConsumerOption};
use rocketmq::model::common::{FilterExpression, FilterType};
use rocketmq::model::message::MessageBuilder;
use rocketmq::{Producer, SimpleConsumer};

async fn consume(consumer: Arc<SimpleConsumer>, topic: String, job: Duration) {
    let all = FilterExpression::new(FilterType::Tag, "*");
    let batch = if job.is_zero() { 32 } else { 1 };
    loop {
        match consumer.receive_with(&topic, &all, batch, Duration::from_secs(15) + job).await {
            Ok(messages) => {
                for message in messages {
                    println!("@ got {} {topic}", String::from_utf8_lossy(message.body()));
                    let consumer = consumer.clone();
                    let work = async move {
                        tokio::time::sleep(job).await;
                        if let Err(error) = consumer.ack(&message).await {
                            println!("{error}");
                        }
                    };
                    if job.is_zero() {
                        work.await;
                    } else {
                        tokio::spawn(work);
                    }
                }
            }
            Err(error) => {
                println!("{error}");
                tokio::time::sleep(Duration::from_millis(200)).await;
            }
        }
    }
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let args: Vec<String> = std::env::args().collect();
    let job = Duration::from_secs(std::env::var("JOB_S")?.parse()?);
    let mut server = ClientOption::default();
    server.set_access_url(&args[1]);
    server.set_access_key(std::env::var("ROCKETMQ_ACCESS_KEY")?);
    server.set_secret_key(std::env::var("ROCKETMQ_SECRET_KEY")?);
    for topic in &args[2..4] {
        let mut option = SimpleConsumerOption::default();
        option.set_consumer_group(topic);
        option.set_topics(vec![topic]);
        let mut consumer = SimpleConsumer::new(option, server.clone())?;
        consumer.start().await?;
        tokio::spawn(consume(Arc::new(consumer), topic.clone(), job));
    }
    let mut option = ProducerOption::default();
    option.set_topics(args[2..4].to_vec());
    let mut producer = Producer::new(option, server)?;
    producer.start().await?;
    let producer = Arc::new(producer);
    println!("@ ready");
    for line in std::io::stdin().lines() {
        let words: Vec<String> = line?.split(' ').map(String::from).collect();
        let body = words[0].clone().into_bytes();
        let message = match words.get(1) {
            Some(key) => MessageBuilder::fifo_message_builder(&args[3], body, key),
            None => MessageBuilder::builder().set_topic(&args[2]).set_body(body),
        }
        .build()?;
        let producer = producer.clone();
        tokio::spawn(async move {
            match producer.send(message).await {
                Ok(_) => println!("@ sent {}", words[0]),
                Err(error) => println!("@ failed {} {error}", words[0]),
            }
        });
    }
    Ok(())
}
