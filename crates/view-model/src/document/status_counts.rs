//! Lists the HTTP status codes of a run with their counts.

use fwit_analysis::run::view::RunView;

use crate::number_format::format_integer;

/// `Status codes: 200 × 9,120, 302 → /login → 200 × 30. Retries: 2.`
pub(super) fn describe_status_counts(run: &RunView) -> Option<String> {
    let traffic = &run.file.traffic;
    let mut direct = run.file.statuses.clone();
    for chain in &traffic.redirect_chains {
        if let Some(count) = direct.get_mut(&chain.last_status) {
            *count = count.saturating_sub(chain.count);
        }
    }

    let mut counts = Vec::new();
    for (status, count) in direct {
        if count > 0 {
            counts.push(format!("{status} × {}", format_integer(count)));
        }
    }
    for chain in &traffic.redirect_chains {
        counts.push(format!("{chain} × {}", format_integer(chain.count)));
    }
    if counts.is_empty() {
        return None;
    }

    let mut text = format!("Status codes: {}.", counts.join(", "));
    if traffic.retries > 0 {
        text += &format!(" Retries: {}.", format_integer(traffic.retries));
    }
    Some(text)
}
