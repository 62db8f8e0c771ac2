//! Measures the latency that the gateway adds to a request. The same node is called directly and
//! through the gateway, in turn, at one fixed rate. The rate is the second argument, or half of the
//! highest rate that the gateway reaches.
//!
//! `cargo run --release -p fwit-studies --bin gateway_cost -- target/release/fwit-gateway 2000`
//!
//! Latencies count from the time at which a request was due. The table is in docs/performance.md.
#![allow(clippy::unwrap_used, clippy::expect_used, reason = "a measurement ends by panicking")]

use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use axum::Router;
use axum::routing::any;

/// Number of measurement blocks for each of the direct path and the gateway.
const BLOCKS_PER_TARGET: usize = 20;
const BLOCK_DURATION: Duration = Duration::from_secs(2);
/// Concurrent requests in the search for the highest rate.
const CONCURRENCY: usize = 32;

/// The highest rate, in requests per second.
async fn measure_max_rate(client: &reqwest::Client, url: &str) -> f64 {
    let end = Instant::now() + BLOCK_DURATION;
    let workers = (0..CONCURRENCY).map(|_| {
        let (client, url) = (client.clone(), url.to_string());
        tokio::spawn(async move {
            let mut count = 0_u64;
            while Instant::now() < end {
                let response = client.get(&url).send().await.unwrap();
                response.bytes().await.unwrap();
                count += 1;
            }
            count
        })
    });
    let workers: Vec<_> = workers.collect();
    let mut sum = 0;
    for worker in workers {
        sum += worker.await.unwrap();
    }
    sum as f64 / BLOCK_DURATION.as_secs_f64()
}

/// Latencies, µs, at a fixed rate.
async fn measure_latencies_us_at_rate(client: &reqwest::Client, url: &str, rate: f64) -> Vec<u64> {
    let begin = Instant::now() + Duration::from_millis(20);
    let count = (rate * BLOCK_DURATION.as_secs_f64()) as u32;
    let mut requests = Vec::new();
    for i in 0..count {
        let due = begin + Duration::from_secs_f64(f64::from(i) / rate);
        tokio::time::sleep_until(due.into()).await;
        let (client, url) = (client.clone(), url.to_string());
        requests.push(tokio::spawn(async move {
            client.get(&url).send().await.unwrap().bytes().await.unwrap();
            due.elapsed().as_micros() as u64
        }));
    }
    let mut latencies = Vec::new();
    for request in requests {
        latencies.push(request.await.unwrap());
    }
    latencies
}

fn percentile(sorted: &[u64], fraction: f64) -> u64 {
    sorted[((sorted.len() - 1) as f64 * fraction) as usize]
}

#[tokio::main]
async fn main() {
    let program = std::env::args().nth(1).expect("the gateway's program as the first argument");
    // A node that responds immediately, with a body like that of a key-value store.
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let node = format!("http://{}", listener.local_addr().unwrap());
    let app = Router::new().fallback(any(|| async { "{\"data\":\"a value of 18 byte\"}" }));
    tokio::spawn(async move { axum::serve(listener, app).await });
    let mut gateway = Command::new(program)
        .args(["--node", &format!("n1={node}"), "--port", "7391", "--exit-on-stdin-eof"])
        .args(["--allow-origin", "http://page.example"])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let lines = BufReader::new(gateway.stdout.take().unwrap()).lines();
    let ready = lines.map(Result::unwrap).any(|line| line == "ready");
    assert!(ready, "the gateway did not become ready");
    let mut headers = reqwest::header::HeaderMap::new();
    headers.insert("origin", "http://page.example".parse().unwrap());
    let client = reqwest::Client::builder().no_proxy().default_headers(headers).build().unwrap();
    let through = "http://127.0.0.1:7391/get".to_string();
    let direct = format!("{node}/get");
    let (max_direct, max_through) =
        (measure_max_rate(&client, &direct).await, measure_max_rate(&client, &through).await);
    // The client, the node and the gateway share the machine, so half of the highest rate can be
    // too much for it. The second argument sets a lower one.
    let rate = std::env::args().nth(2).map_or((max_through / 2.0).floor(), |r| r.parse().unwrap());
    println!("highest: {max_direct:.0}/s directly, {max_through:.0}/s through the gateway");
    let (mut all, mut p50s) = ([Vec::new(), Vec::new()], Vec::new());
    for block in 0..BLOCKS_PER_TARGET {
        let mut p50 = [0; 2];
        // The order changes with each block.
        for turn in 0..2 {
            let which = (block + turn) % 2;
            let url = [&direct, &through][which];
            let mut latencies = measure_latencies_us_at_rate(&client, url, rate).await;
            latencies.sort_unstable();
            p50[which] = percentile(&latencies, 0.5);
            all[which].extend(latencies);
        }
        p50s.push(p50[1] as f64 - p50[0] as f64);
    }
    for (name, latencies) in ["directly", "through"].iter().zip(&mut all) {
        latencies.sort_unstable();
        let [p50, p90, p99] = [0.5, 0.9, 0.99].map(|p| percentile(latencies, p));
        println!("{rate:.0}/s {name}: p50 {p50} µs, p90 {p90} µs, p99 {p99} µs");
    }
    let mean = p50s.iter().sum::<f64>() / BLOCKS_PER_TARGET as f64;
    let spread =
        p50s.iter().map(|d| (d - mean).powi(2)).sum::<f64>() / (BLOCKS_PER_TARGET - 1) as f64;
    // Student's t at 97.5 % with 19 degrees of freedom.
    let half = 2.093 * (spread / BLOCKS_PER_TARGET as f64).sqrt();
    println!("p50 dearer by {mean:.0} µs (95 %: {:.0} to {:.0})", mean - half, mean + half);
    drop(gateway.stdin.take());
    gateway.wait().unwrap();
}
