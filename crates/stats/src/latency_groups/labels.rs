//! Tests whether a known label (the node, its role, a redirect or a new connection) explains the
//! latencies.
//!
//! Eta squared is the sum of squares between groups divided by the total sum of squares, for ln
//! latency (Fisher, *Statistical Methods for Research Workers*, 1925). It is the fraction of the
//! variation that the label explains. If it is at least 0.5, the label's groups are the latency
//! groups.

use super::super::buckets::BucketedSample;

/// A label explains the latencies if its eta squared is at least this.
pub const MIN_ETA_SQUARED: f64 = 0.5;
/// Minimum number of requests in a group. Without this limit, 22 requests in 10 groups would reach
/// [`MIN_ETA_SQUARED`] by chance in 21 % of the cases.
const MIN_GROUP_REQUESTS: u64 = 10;

/// The requests of one operation, split by one label.
#[derive(Debug, Clone, PartialEq)]
pub struct LatenciesByLabel {
    /// The label, such as "node", "role", "redirected" or "connection".
    pub label: String,
    /// Group name ("n2", "leader", "yes") and its latencies (microseconds).
    pub groups: Vec<(String, BucketedSample)>,
}

/// How much of the variation in latency a label explains.
#[derive(Debug, Clone, PartialEq)]
pub struct LabelEffect {
    pub label: String,
    /// Fraction of the variation of ln latency, 0 to 1.
    pub eta_squared: f64,
    /// The groups that have samples, fastest median first.
    pub groups: Vec<LabelGroupSummary>,
}

/// One group of a label.
#[derive(Debug, Clone, PartialEq)]
pub struct LabelGroupSummary {
    pub name: String,
    /// Its requests.
    pub count: u64,
    /// Median, in the unit of the input.
    pub p50: f64,
    /// 99th percentile.
    pub p99: f64,
}

/// Eta squared of a label, for its groups with at least [`MIN_GROUP_REQUESTS`] requests. `None`
/// with fewer than two such groups, or without variation.
pub fn label_effect(labelling: &LatenciesByLabel) -> Option<LabelEffect> {
    // The ln values are relative to the first one, for accuracy. `squares` is the total sum of
    // their squares.
    let mut shift = None;
    let mut n = 0.0;
    let mut sum = 0.0;
    let mut squares = 0.0;
    let mut between = 0.0;
    let mut groups = Vec::new();
    for (name, sample) in
        labelling.groups.iter().filter(|g| g.1.sample_count() >= MIN_GROUP_REQUESTS)
    {
        let (mut group_n, mut group_sum) = (0.0, 0.0);
        for b in sample.buckets() {
            let middle = b.low + b.width / 2.0;
            if middle > 0.0 {
                let ln = libm::log(middle);
                let d = ln - *shift.get_or_insert(ln);
                group_n += b.count as f64;
                group_sum += b.count as f64 * d;
                squares += b.count as f64 * d * d;
            }
        }
        if group_n > 0.0 {
            n += group_n;
            sum += group_sum;
            between += group_sum * group_sum / group_n;
            let quantile = |p| sample.quantile(p).unwrap_or(f64::NAN);
            groups.push(LabelGroupSummary {
                name: name.clone(),
                count: sample.sample_count(),
                p50: quantile(0.5),
                p99: quantile(0.99),
            });
        }
    }
    let total = squares - sum * sum / n;
    if groups.len() < 2 || total <= 1e-12 * squares.max(1e-300) {
        return None;
    }
    groups.sort_by(|a, b| a.p50.total_cmp(&b.p50));
    let eta_squared = ((between - sum * sum / n) / total).clamp(0.0, 1.0);
    Some(LabelEffect { label: labelling.label.clone(), eta_squared, groups })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::random::RandomStream;

    fn lognormal_group(
        s: &mut RandomStream,
        name: &str,
        n: usize,
        median: f64,
    ) -> (String, BucketedSample) {
        let v: Vec<f64> = (0..n).map(|_| s.lognormal(median, 0.1)).collect();
        (name.to_owned(), BucketedSample::from_values(&v, 0.0).unwrap())
    }

    #[test]
    fn the_node_explains_and_the_connection_does_not() {
        let mut s = RandomStream::new(1, "labels", 0);
        let node = LatenciesByLabel {
            label: "node".to_owned(),
            groups: vec![
                lognormal_group(&mut s, "n1", 500, 40.0),
                lognormal_group(&mut s, "n2", 500, 20.0),
                lognormal_group(&mut s, "n3", 500, 20.0),
            ],
        };
        let connection = LatenciesByLabel {
            label: "connection".to_owned(),
            groups: vec![
                lognormal_group(&mut s, "new", 50, 30.0),
                lognormal_group(&mut s, "reused", 1450, 30.0),
            ],
        };
        let found = label_effect(&node).unwrap();
        // Groups with a third and two thirds of the values, ln 2 apart: SSB/n is 0.1068, the
        // variance within groups 0.01, so eta squared is 0.914.
        assert!(found.label == "node" && (found.eta_squared - 0.914).abs() < 0.02, "{found:?}");
        assert_eq!((found.groups[2].name.as_str(), found.groups[2].count), ("n1", 500));
        assert!(label_effect(&connection).unwrap().eta_squared < 0.02);
    }

    /// 22 requests to 10 identical nodes. If all groups counted, 32 % of the samples with these
    /// counts would reach 0.5, and 22 % with a random node for each request (computed with numpy).
    #[test]
    fn ignores_groups_with_few_requests() {
        let reach = |counts: &[usize]| {
            let is_explained = |seed: &u64| {
                let mut s = RandomStream::new(*seed, "few", 0);
                let groups =
                    counts.iter().map(|n| lognormal_group(&mut s, "n", *n, 20.0)).collect();
                let found = label_effect(&LatenciesByLabel { label: "node".to_owned(), groups });
                found.is_some_and(|found| found.eta_squared >= MIN_ETA_SQUARED)
            };
            (0..200).filter(is_explained).count()
        };
        assert_eq!(reach(&[2, 2, 2, 2, 2, 2, 2, 2, 3, 3]), 0);
        assert_eq!(reach(&[10; 10]), 0);
        // A group that is too small does not affect the others.
        let mut s = RandomStream::new(1, "few", 1);
        let groups = vec![
            lognormal_group(&mut s, "n1", 100, 40.0),
            lognormal_group(&mut s, "n2", 100, 20.0),
            lognormal_group(&mut s, "n3", 9, 80.0),
        ];
        let found = label_effect(&LatenciesByLabel { label: "node".to_owned(), groups }).unwrap();
        assert!(found.groups.len() == 2 && found.eta_squared > 0.8, "{found:?}");
    }

    #[test]
    fn degenerate_groups_have_no_label_effect() {
        let buckets = |v: &[f64]| BucketedSample::from_values(v, 0.0).unwrap();
        let explanation = |groups| label_effect(&LatenciesByLabel { label: String::new(), groups });
        assert!(
            explanation(vec![]).is_none()
                && explanation(vec![("a".to_owned(), buckets(&[1.0, 2.0]))]).is_none()
        );
        assert!(
            explanation(vec![
                ("a".to_owned(), buckets(&[2.0; 9])),
                ("b".to_owned(), buckets(&[2.0; 9]))
            ])
            .is_none()
        );
        assert!(
            explanation(vec![
                ("a".to_owned(), buckets(&[])),
                ("b".to_owned(), buckets(&[-1.0, 0.0]))
            ])
            .is_none()
        );
    }
}
