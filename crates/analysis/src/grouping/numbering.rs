//! Numbers the runs that nothing else tells apart.

/// Precedes the number of a run without a name.
pub(super) const UNNAMED: &str = "run";

/// Adds to equal labels their position among these: `README #2`.
pub(super) fn with_positions(labels: &[String]) -> Vec<String> {
    let label = |(index, label): (usize, &String)| {
        let count = |labels: &[String]| labels.iter().filter(|other| *other == label).count();
        match (label.as_str(), count(labels)) {
            ("", _) => format!("{UNNAMED} {}", index + 1),
            (_, 1) => label.clone(),
            _ => format!("{label} #{}", count(&labels[..=index])),
        }
    };
    labels.iter().enumerate().map(label).collect()
}

/// Whether any run is told apart only by a number: its position, or its seed. Names are passed on
/// as plain text, so this recognizes the forms that [`with_positions`] and the seed's phrase have.
pub(super) fn are_numbered(names: &[String]) -> bool {
    let unnamed = format!("{UNNAMED} ");
    names
        .iter()
        .any(|name| name.starts_with(&unnamed) || name.starts_with("seed ") || name.contains(" #"))
}
