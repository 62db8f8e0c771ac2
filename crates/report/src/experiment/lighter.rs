//! The next step if the browser could not keep up: the same experiment with half the load.

use super::wire::ExperimentFile;
use fwit_quantities::units::three_digits;

/// The set-up of an experiment with half the load, without its periods, and that load as text (`25
/// clients`). `None` if the load can't be halved: with stages, if variants differ in the load, or
/// with a single client.
pub fn lighter(file: &ExperimentFile) -> Option<(ExperimentFile, String)> {
    let load = &file.base.load;
    let differ = file.variants.iter().flat_map(|variant| variant.changes.keys());
    let of_load = |path: &String| {
        ["load.entities", "load.rate_per_s", "load.model", "load.stages"].contains(&path.as_str())
    };
    if !load.stages.is_empty() || differ.into_iter().any(of_load) {
        return None;
    }
    let mut half = ExperimentFile {
        periods: Vec::new(),
        comparisons: Vec::new(),
        extended: Vec::new(),
        ended: None,
        trouble: None,
        labels: fwit_run::labels::Labels::default(),
        ..file.clone()
    };
    half.design.order = Vec::new();
    let had = load.clients;
    let words = if load.model == "open" {
        let rate = load.rate_per_s? / 2.0;
        half.base.load.rate_per_s = Some(rate);
        format!("{} requests a second", three_digits(rate))
    } else {
        let clients = load.clients / 2;
        half.base.load.clients = clients;
        let words = match clients {
            0 => return None,
            1 => "1 client".to_string(),
            n => format!("{n} clients"),
        };
        for name in [&mut half.name, &mut half.base.name] {
            *name = name.replace(&format!("{had} clients"), &words);
        }
        words
    };
    Some((half, words))
}

#[cfg(test)]
mod tests {
    use super::super::compare::tests::experiment;
    use super::*;

    #[test]
    fn half_the_load_is_offered_where_it_is_one_number() {
        let mut file = experiment(1.0);
        let clients = file.base.load.clients;
        file.name = format!("Sticky or not? {clients} clients");
        let (half, words) = lighter(&file).unwrap();
        assert_eq!(half.base.load.clients, clients / 2);
        assert_eq!(words, format!("{} clients", clients / 2));
        assert!(half.periods.is_empty() && half.ended.is_none());
        assert_eq!(half.name, format!("Sticky or not? {words}"));
        assert_eq!(half.variants, file.variants);

        let mut open = file.clone();
        (open.base.load.model, open.base.load.rate_per_s) = ("open".into(), Some(90.0));
        assert_eq!(lighter(&open).unwrap().1, "45.0 requests a second");

        let mut one_client = file.clone();
        one_client.base.load.clients = 1;
        assert!(lighter(&one_client).is_none());
        let mut differ = file;
        differ.variants[1].changes.insert("load.entities".into(), 10.into());
        assert!(lighter(&differ).is_none());
    }
}
