//! The simulated clusters of an experiment's variants, on one clock.

use fwit_plan::plan::SimCluster;

use super::clock::VirtualClock;
use super::transport::SimTransport;

/// One transport per variant. Variants with the same parameters share a cluster. The others have
/// their own, with the same seed, so that all have the same drift.
pub fn transports_for_variants(
    variants: &[&SimCluster],
    seed: u64,
    clock: &VirtualClock,
) -> Vec<SimTransport> {
    let mut list: Vec<SimTransport> = Vec::with_capacity(variants.len());
    for (i, sim) in variants.iter().enumerate() {
        let same = variants
            .iter()
            .take(i)
            .position(|other| other == sim)
            .and_then(|at| list.get(at).cloned());
        list.push(same.unwrap_or_else(|| SimTransport::new(sim, seed, clock.clone())));
    }
    list
}

#[cfg(test)]
mod tests {
    use fwit_plan::plan::preset_sim_cluster;

    use super::*;

    #[test]
    fn equal_variants_share_one_cluster() {
        let a = preset_sim_cluster("drifting").unwrap();
        let mut b = preset_sim_cluster("drifting").unwrap();
        b.between.mean_ms *= 2.0;
        let clock = VirtualClock::default();
        let list = transports_for_variants(&[&a, &b, &a], 1, &clock);
        assert!(list[0].shares_cluster_with(&list[2]) && !list[0].shares_cluster_with(&list[1]));
    }
}
