//! Tests of latency groups: detectors, clusters and profiles.

use proptest::prelude::*;

use super::bimodal::{find_bimodal_split, find_clearest_valley};
use super::clients::{
    ClientMeanLatencies, DataAccessKind, OperationMeanLatency, PooledMeanLatency, cluster_clients,
    heterogeneity_test,
};
use super::dip::{dip_p_value, dip_statistic_of_sorted, dip_test};
use super::labels::{LatenciesByLabel, label_effect};
use super::profile::{NodeClients, profile_latency_groups};
use crate::buckets::BucketedSample;
use crate::descriptive::{arithmetic_mean, sample_variance};
use crate::random::RandomStream;
use crate::reference_values::{as_f64, as_f64_list, load_reference_values};

#[test]
fn dip_reference_values() {
    for case in load_reference_values()["dip"]["lib:R diptest"].as_array().unwrap() {
        let found = dip_test(&as_f64_list(&case["x"])).unwrap();
        assert!((found.dip - as_f64(&case["dip"])).abs() < 1e-12, "{case} {found:?}");
        if let Some(p) = case.get("p") {
            assert!((found.p - as_f64(p)).abs() < 0.01, "{found:?}");
            assert_eq!(
                [found.modal_low, found.modal_high].to_vec(),
                as_f64_list(&case["modal_interval"])
            );
        }
    }
    let uniform: Vec<f64> = (1..=10).map(f64::from).collect();
    assert_eq!(dip_statistic_of_sorted(&uniform).dip, 0.05); // R's floor, 1 / (2n)
}

#[test]
fn dip_table_matches_published_quantiles_for_n_100() {
    let published =
        load_reference_values()["dip"]["null sqrt(100)*D_100 percent points (R, 9999 sims) D in 1e-4"].clone();
    for (level, d) in published.as_object().unwrap() {
        let level: f64 = level.trim_end_matches('%').parse().unwrap();
        let p = dip_p_value(as_f64(d) * 1e-4, 100);
        // This tolerance is for 9,999 simulations and rounding to 1e-4.
        assert!((p - (1.0 - level / 100.0)).abs() < 0.012, "{level} %: {p}");
    }
    assert!(
        dip_p_value(0.2, 3).is_nan()
            && dip_p_value(0.0, 50) == 1.0
            && dip_p_value(0.24, 50) <= 1e-4 + 1e-12
    );
}

#[test]
fn interpolated_dip_p_value_is_uniform_under_the_null() {
    let mut s = RandomStream::new(5, "dip-p", 0);
    for n in [24, 70, 272] {
        let small = (0..1000)
            .filter(|_| {
                dip_test(&(0..n).map(|_| s.uniform_unit()).collect::<Vec<_>>()).unwrap().p < 0.1
            })
            .count();
        assert!((65..136).contains(&small), "n {n}: {small} of 1000 below 0.1");
    }
}

/// Draws 20 identical clients with `samples_per_client` skewed latencies each, 100 times. Returns
/// how often p is below 0.001.
fn count_heterogeneity_false_positives(samples_per_client: usize) -> usize {
    let alike = |seed| {
        let mut s = RandomStream::new(seed, "alike", 0);
        let mut client = || {
            let v: Vec<f64> = (0..samples_per_client).map(|_| s.lognormal(5.0, 1.0)).collect();
            let mean = arithmetic_mean(&v);
            let variance = sample_variance(&v);
            (libm::log(mean), (variance / samples_per_client as f64).sqrt() / mean)
        };
        let (means, errors): (Vec<f64>, Vec<f64>) = (0..20).map(|_| client()).unzip();
        heterogeneity_test(&means, &errors).unwrap()
    };
    (0..100).filter(|seed| alike(*seed).p < 0.001).count()
}

#[test]
fn heterogeneity_test_needs_about_thirty_responses_per_client() {
    let five = count_heterogeneity_false_positives(5);
    let thirty = count_heterogeneity_false_positives(30);
    assert!(five > 40 && thirty < 10, "{five} {thirty}");
}

#[test]
fn clock_ticks_are_not_modes_once_spread() {
    let mut s = RandomStream::new(6, "ticks", 0);
    let v: Vec<f64> = (0..2000).map(|_| s.lognormal(20.0, 0.05).round()).collect();
    assert!(dip_test(&v).unwrap().p < 0.001, "unspread ticks look like modes");
    let spread = BucketedSample::from_values(&v, 1.0).unwrap().evenly_spaced_quantiles(2000);
    assert!(dip_test(&spread).unwrap().p > 0.1);
}

#[test]
fn false_alarms_and_power_of_the_valley_test() {
    // The same as studies/src/bin/latency_group_rates.rs, with fewer rounds. Values are rounded to
    // 0.1.
    let count = |n: usize, label: &str, draw: &dyn Fn(&mut RandomStream) -> f64| {
        (0..100)
            .filter(|&round| {
                let mut s = RandomStream::new(41, label, round);
                let v: Vec<f64> = (0..n).map(|_| (draw(&mut s) * 10.0).round() / 10.0).collect();
                find_clearest_valley(&BucketedSample::from_values(&v, 0.1).unwrap(), 0.1).is_some()
            })
            .count()
    };
    assert_eq!(count(2000, "lognormal", &|s| s.lognormal(20.0, 0.3)), 0);
    assert_eq!(count(2000, "narrow", &|s| s.lognormal(20.0, 0.05)), 0);
    assert_eq!(count(2000, "exponential", &|s| 2.0 + s.exponential(20.0)), 0);
    assert_eq!(count(2000, "uniform", &|s| 40.0 + 20.0 * s.uniform_unit()), 0);
    let outliers = |s: &mut RandomStream| {
        s.lognormal(20.0, 0.1) * if s.bernoulli(0.02) { 5.0 + 15.0 * s.uniform_unit() } else { 1.0 }
    };
    assert_eq!(count(2000, "outliers", &outliers), 0);
    let mix = |w: f64, r: f64| {
        move |s: &mut RandomStream| {
            let median = if s.bernoulli(w) { 20.0 * r } else { 20.0 };
            s.lognormal(median, 0.05)
        }
    };
    assert_eq!(count(2000, "half", &mix(0.5, 1.5)), 100);
    assert_eq!(count(2000, "tenth", &mix(0.1, 2.0)), 100);
    // 50 values have random valleys, which the score rejects.
    assert!(count(50, "few", &|s| s.lognormal(20.0, 0.3)) <= 2);
    assert!(count(50, "few uniform", &|s| 40.0 + 20.0 * s.uniform_unit()) <= 2);
    // A decrease of a quarter between two modes is real with this many values, but too small for a
    // valley.
    let dent = |s: &mut RandomStream| {
        let median = if s.bernoulli(0.5) { 40.0 } else { 20.0 };
        s.lognormal(median, 0.25)
    };
    assert_eq!(count(10_000, "dent", &dent), 0);
    assert!(count(2000, "fifth near", &mix(0.2, 1.2)) <= 60); // a shoulder, not a hill
}

fn some_pooled_mean(count: u64, mean_us: f64, sd_us: Option<f64>) -> Option<PooledMeanLatency> {
    Some(PooledMeanLatency { count, mean_us, sd_us })
}

#[test]
fn separates_clients_only_when_there_are_two_populations() {
    let found = |seed: u64, slow: u64, ratio: f64| {
        let mut s = RandomStream::new(seed, "entities", 0);
        let means: Vec<_> = (0..50_u64)
            .map(|i| {
                let us = if i < slow { 20_000.0 * ratio } else { 20_000.0 };
                some_pooled_mean(400, us * (1.0 + 0.02 * s.standard_normal()), Some(us * 0.4))
            })
            .collect();
        cluster_clients(&means).unwrap()
    };
    assert_eq!((0..100).filter(|&seed| found(seed, 0, 1.0).latency_groups.len() > 1).count(), 0);
    for (slow, ratio) in [(17, 2.0), (5, 1.5), (25, 1.3)] {
        let hits = (0..50).filter(|&s| {
            let c = found(s, slow, ratio);
            c.latency_groups.len() == 2
                && c.latency_groups[1].len() == slow as usize
                && c.latency_groups[1].iter().all(|&i| i < slow as usize)
        });
        assert!(hits.count() >= 49, "{slow} clients, ratio {ratio}");
    }
    // Two distant outliers are not a group, and a small difference is not relevant.
    assert_eq!(found(1, 2, 8.0).latency_groups.len(), 1);
    assert_eq!(found(1, 25, 1.15).latency_groups.len(), 1);
}

#[test]
fn finds_three_client_groups_but_none_in_noise() {
    let mean_of_client =
        |i: usize| [10_000.0, 20_000.0, 40_000.0][i % 3] * (1.0 + 0.001 * (i / 3) as f64);
    let means: Vec<_> = (0..30).map(|i| some_pooled_mean(100, mean_of_client(i), None)).collect();
    let found = cluster_clients(&means).unwrap();
    assert!(found.latency_groups.len() == 3 && found.heterogeneity.is_none(), "{found:?}");
    // With few requests, the same means can be random, so there are no groups.
    let noisy: Vec<_> =
        (0..30).map(|i| some_pooled_mean(2, mean_of_client(i), Some(60_000.0))).collect();
    assert_eq!(cluster_clients(&noisy).unwrap().latency_groups.len(), 1);
    assert!(
        cluster_clients(&[]).is_err()
            && cluster_clients(&[None, some_pooled_mean(1, 5.0, None)]).is_err()
    );
    assert!(
        cluster_clients(&[some_pooled_mean(1, 5.0, None), some_pooled_mean(1, 5.0, None)]).is_ok()
    );
}

#[test]
fn cochran_q_matches_closed_form() {
    // Means 1, 2, 4 with error 1: pooled mean 7/3, Q = 42/9, df 2, I^2 = 1 - 2/Q.
    let h = heterogeneity_test(&[1.0, 2.0, 4.0], &[1.0; 3]).unwrap();
    assert!((h.q - 42.0 / 9.0).abs() < 1e-12 && (h.i_squared - (1.0 - 18.0 / 42.0)).abs() < 1e-12);
    assert!((h.p - libm::exp(-21.0 / 9.0)).abs() < 1e-12);
    assert!(
        heterogeneity_test(&[1.0], &[1.0]).is_err()
            && heterogeneity_test(&[1.0, 2.0], &[1.0, 0.0]).is_err()
    );
}

/// Clients of a cluster whose followers serve reads themselves, and forward writes to a distant
/// leader (n1).
fn clients_pinned_to_nodes() -> Vec<ClientMeanLatencies> {
    let mut s = RandomStream::new(9, "pinned", 0);
    (0..48)
        .map(|i| {
            let leader = i % 3 == 0;
            let mut op =
                |name: &str, kind, at_leader: f64, at_follower: f64| OperationMeanLatency {
                    op: name.to_owned(),
                    kind,
                    count: 300,
                    mean_us: if leader { at_leader } else { at_follower }
                        * (1.0 + 0.01 * s.standard_normal()),
                    sd_us: Some(5_000.0),
                };
            ClientMeanLatencies {
                name: format!("e{i}"),
                node: Some(format!("n{}", i % 3 + 1)),
                ops: vec![
                    op("get", DataAccessKind::Read, 85_500.0, 41_000.0),
                    op("set", DataAccessKind::Write, 187_400.0, 227_600.0),
                    op("publish", DataAccessKind::Other, 50_000.0, 50_000.0),
                ],
            }
        })
        .collect()
}

#[test]
fn every_detector_finds_pinned_readers() {
    let clients = clients_pinned_to_nodes();
    let mut s = RandomStream::new(10, "requests", 0);
    let mut draw = |n: usize, median: f64| {
        BucketedSample::from_values(
            &(0..n).map(|_| s.lognormal(median, 0.05)).collect::<Vec<_>>(),
            0.0,
        )
        .unwrap()
    };
    let leader = draw(1000, 85_500.0);
    let follower = draw(2000, 41_000.0);
    let both = BucketedSample::new([leader.buckets(), follower.buckets()].concat()).unwrap();
    let role = LatenciesByLabel {
        label: "role".to_owned(),
        groups: vec![("leader".to_owned(), leader), ("follower".to_owned(), follower)],
    };
    assert!(label_effect(&role).unwrap().eta_squared > 0.9);
    let requests = find_bimodal_split(&both, 100.0).unwrap();
    assert!(
        requests.dip.is_some_and(|d| d.p < 0.01)
            && (requests.valley.fraction_below - 2.0 / 3.0).abs() < 0.01
    );
    let means = Vec::from_iter(
        clients.iter().map(|client| client.pooled_mean(|op| op.kind == DataAccessKind::Read)),
    );
    let found = cluster_clients(&means).unwrap();
    assert_eq!(found.latency_groups.iter().map(Vec::len).collect::<Vec<_>>(), [32, 16]);
    let p = profile_latency_groups(&clients, &found.latency_groups).unwrap();
    assert_eq!(p.latency_groups[1].nodes, [NodeClients { node: "n1".to_owned(), count: 16 }]);
    assert!(p.pearson.unwrap() < -0.9 && p.spearman.unwrap() < -0.5);
    assert!((p.latency_groups[0].ops[1].unwrap().mean_us - 227_600.0).abs() < 2_000.0);
}

#[test]
fn unimodal_sample_has_no_findings() {
    let mut s = RandomStream::new(11, "one", 0);
    let sample = BucketedSample::from_values(
        &(0..1000).map(|_| s.lognormal(20.0, 0.3)).collect::<Vec<_>>(),
        0.1,
    )
    .unwrap();
    assert!(find_bimodal_split(&sample, 0.1).is_none());
    assert!(find_bimodal_split(&BucketedSample::default(), f64::NAN).is_none());
    assert!(profile_latency_groups(&clients_pinned_to_nodes(), &[vec![48]]).is_err());
}

proptest! {
    #[test]
    fn the_dip_has_its_bounds_and_symmetries(
        x in prop::collection::vec(-1e3_f64..1e3, 2..80), scale in 0.1_f64..10.0, shift in -50.0_f64..50.0,
    ) {
        let d = dip_test(&x).unwrap().dip;
        prop_assert!(d >= 0.5 / x.len() as f64 - 1e-15 && d <= 0.25 + 1e-12);
        let moved: Vec<f64> = x.iter().map(|v| -scale * v + shift).collect();
        prop_assert!((dip_test(&moved).unwrap().dip - d).abs() < 1e-6);
    }

    #[test]
    fn clustering_accepts_arbitrary_client_means(
        cells in prop::collection::vec((prop::num::f64::ANY, 0_u64..5, prop::option::of(prop::num::f64::ANY)), 0..12),
    ) {
        let clients: Vec<ClientMeanLatencies> = cells
            .iter()
            .map(|&(mean_us, count, sd_us)| ClientMeanLatencies {
                name: String::new(),
                node: None,
                ops: vec![OperationMeanLatency { op: "get".to_owned(), kind: DataAccessKind::Read, count, mean_us, sd_us }],
            })
            .collect();
        let means = Vec::from_iter(clients.iter().map(|client| client.pooled_mean(|_| true)));
        if let Ok(found) = cluster_clients(&means) {
            prop_assert!(profile_latency_groups(&clients, &found.latency_groups).is_ok());
        }
    }
}
