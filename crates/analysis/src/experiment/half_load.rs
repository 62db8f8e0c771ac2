//! Builds the same experiment with half the load, as a suggestion when the browser could not keep
//! up.

use super::format::ExperimentFile;
use fwit_quantities::units::format_three_significant_digits;

/// The set-up of an experiment with half the load, without its periods, and that load as text (`25
/// clients`). `None` if the load can't be halved: with stages, if variants differ in the load, or
/// with a single client.
pub fn with_half_load(file: &ExperimentFile) -> Option<(ExperimentFile, String)> {
    let load = &file.base.load;
    let differ = file.variants.iter().flat_map(|variant| variant.changes.keys());
    let is_load_path = |path: &String| {
        ["load.entities", "load.rate_per_s", "load.model", "load.stages"].contains(&path.as_str())
    };
    if !load.stages.is_empty() || differ.into_iter().any(is_load_path) {
        return None;
    }
    let mut half = ExperimentFile {
        periods: Vec::new(),
        comparisons: Vec::new(),
        extended: Vec::new(),
        ended: None,
        problem: None,
        labels: fwit_run_file::labels::UserLabels::default(),
        ..file.clone()
    };
    half.design.order = Vec::new();
    let original_clients = load.clients;
    let load_label = if load.is_open() {
        let rate = load.rate_per_s? / 2.0;
        half.base.load.rate_per_s = Some(rate);
        format!("{} requests per second", format_three_significant_digits(rate))
    } else {
        let clients = load.clients / 2;
        half.base.load.clients = clients;
        let load_label = match clients {
            0 => return None,
            1 => "1 client".to_string(),
            n => format!("{n} clients"),
        };
        for name in [&mut half.name, &mut half.base.name] {
            *name = name.replace(&format!("{original_clients} clients"), &load_label);
        }
        load_label
    };
    Some((half, load_label))
}

#[cfg(test)]
mod tests {
    use super::super::compare::tests::experiment_with_slowdown;
    use super::*;

    #[test]
    fn halves_the_load_only_if_it_is_a_single_number() {
        let mut file = experiment_with_slowdown(1.0);
        let clients = file.base.load.clients;
        file.name = format!("Sticky or not? {clients} clients");
        let (half, load_label) = with_half_load(&file).unwrap();
        assert_eq!(half.base.load.clients, clients / 2);
        assert_eq!(load_label, format!("{} clients", clients / 2));
        assert!(half.periods.is_empty() && half.ended.is_none());
        assert_eq!(half.name, format!("Sticky or not? {load_label}"));
        assert_eq!(half.variants, file.variants);

        let mut open = file.clone();
        (open.base.load.model, open.base.load.rate_per_s) = ("open".into(), Some(90.0));
        assert_eq!(with_half_load(&open).unwrap().1, "45.0 requests per second");

        let mut one_client = file.clone();
        one_client.base.load.clients = 1;
        assert!(with_half_load(&one_client).is_none());
        let mut differ = file;
        differ.variants[1].changes.insert("load.entities".into(), 10.into());
        assert!(with_half_load(&differ).is_none());
    }
}
