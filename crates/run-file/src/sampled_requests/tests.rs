use std::io::Write;

use flate2::Compression;
use flate2::write::GzEncoder;
use serde_json::{Value, json};

use super::*;

/// All its numbers and texts are random, so it compresses badly.
fn random_request(random: &mut RandomStream, id_chars: usize, labels: usize) -> SampledRequest {
    let mut below = |limit: u32| u64::from(random.uniform_below(limit));
    let id = String::from_iter((0..id_chars).map(|_| char::from(b'0' + below(75) as u8)));
    let mut request = SampledRequest {
        weight: round_weight(1.0 + below(1_000_000) as f64 / 77.0),
        status: 200,
        client: below(5_000) as u32,
        node: format!("n{}", below(9)).into(),
        is_at_leader: Some(below(2) == 0),
        parts_us: [1_000_000, 100_000, 10_000, 10_000_000, 1_000].map(&mut below),
        first_byte_us: Some(below(10_000_000)),
        sent_bytes: below(1_000_000),
        received_bytes: Some(below(1_000_000)),
        id: id.into(),
        server_us: vec![("db".into(), below(1_000_000))],
        has_headers: true,
        ..SampledRequest::new("get".into(), below(3_600_000_000), below(10_000_000))
    };
    request.labels.push(("server".into(), "nginx".into()));
    request.labels.extend(
        (0..labels).map(|label| (format!("x-{label:02}").into(), format!("v{}", below(20)).into())),
    );
    request.labels.push(("x-trace".into(), below(1_000_000).to_string().into()));
    request
}

fn random_requests(count: usize, id_chars: usize, labels: usize) -> Vec<SampledRequest> {
    let mut random = RandomStream::new(1, "test", 0);
    (0..count).map(|_| random_request(&mut random, id_chars, labels)).collect()
}

#[test]
fn a_compressed_sample_stays_within_its_limit() {
    for (id_chars, labels) in [(0, 0), (32, 5), (100, 50)] {
        let requests = random_requests(4_000, id_chars, labels);
        let weight_of =
            |requests: &[SampledRequest]| requests.iter().map(|it| it.weight).sum::<f64>();
        let all = weight_of(&requests);
        let sample = SampledRequests::new(requests, MAX_SAMPLE_BYTES);
        let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
        encoder.write_all(&serde_json::to_vec(&sample).unwrap()).unwrap();
        let bytes = encoder.finish().unwrap().len();
        assert!((MAX_SAMPLE_BYTES / 2..=MAX_SAMPLE_BYTES).contains(&bytes), "{id_chars}: {bytes}");
        assert!((weight_of(&sample.requests) / all - 1.0).abs() < 0.1, "{id_chars}");
    }
}

#[test]
fn labels_have_few_values_and_constant_ones_are_stored_once() {
    let sample = SampledRequests::new(random_requests(200, 4, 2), MAX_SAMPLE_BYTES);
    assert_eq!(sample.constant_labels, [("server".into(), "nginx".into())].into());
    let names =
        BTreeSet::from_iter(sample.requests.iter().flat_map(|it| &it.labels).map(|it| &*it.0));
    assert_eq!(names, ["x-00", "x-01"].into());
    assert_eq!(
        serde_json::from_str::<SampledRequests>(&json!(sample).to_string()).unwrap(),
        sample
    );

    let mut other = sample.clone();
    other.constant_labels.insert("server".into(), "caddy".into());
    let merged = SampledRequests::new(
        [sample.into_requests(), other.into_requests()].concat(),
        MAX_SAMPLE_BYTES,
    );
    assert_eq!(
        merged.requests.iter().filter(|it| it.label("server") == Some("caddy")).count(),
        200
    );
}

#[test]
fn a_damaged_sample_is_refused_with_the_place() {
    let sample = json!(SampledRequests::new(random_requests(3, 4, 1), MAX_SAMPLE_BYTES));
    for (pointer, value, named) in [
        ("/numbers/took_us", json!([1, 2]), "took_us"),
        ("/numbers/at_us", json!([3, 2, 1]), "at_us"),
        ("/server_us/db/0", json!(u64::MAX), "db"),
        ("/texts/id/of/1", json!(7), "id"),
        ("/weight/2", json!(0.0), "weight"),
    ] {
        let mut damaged: Value = sample.clone();
        *damaged.pointer_mut(pointer).unwrap() = value;
        let error = serde_json::from_value::<SampledRequests>(damaged).unwrap_err().to_string();
        assert!(error.contains(named), "{pointer}: {error}");
    }
}
