//! Describes the machine that generates the load.

/// Labels and values that describe the fwit version and the system that generated the load.
pub fn environment_facts() -> Vec<(String, String)> {
    let system = format!("{} {}", std::env::consts::OS, std::env::consts::ARCH);
    [("fwit", env!("CARGO_PKG_VERSION")), ("system", &system)]
        .map(|(label, text)| (label.to_string(), text.to_string()))
        .into()
}
