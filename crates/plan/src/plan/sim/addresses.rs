//! The addresses of simulated nodes, which encode their indexes.

/// The address of the simulated node with this index: `http://n1.sim` for 0.
pub fn sim_node_url(index: usize) -> String {
    format!("http://n{}.sim", index + 1)
}

/// The index of the simulated node with this address.
pub fn sim_node_index(url: &str) -> Option<usize> {
    // Compares bytes, because this is called for every simulated request.
    let scheme =
        url.bytes().position(|b| b == b':').and_then(|at| url.get(at..)?.strip_prefix("://"));
    let host = scheme.unwrap_or(url).strip_prefix('n')?;
    let dot = host.bytes().position(|b| b == b'.')?;
    let end = host.get(dot..)?.strip_prefix(".sim")?.bytes().next();
    let number = host.get(..dot).filter(|_| end.is_none_or(|b| b"/?:".contains(&b)))?;
    number.parse::<usize>().ok()?.checked_sub(1)
}
