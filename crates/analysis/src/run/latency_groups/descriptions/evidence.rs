//! Describes the tests on the clients' means.

use fwit_quantities::units::format_three_significant_digits;
use fwit_stats::latency_groups::clients::ClientClustering;

use super::numbers::{format_p_value, format_percent};

/// The results of the tests on the clients' means, in a sentence.
pub(in crate::run::latency_groups) fn describe_evidence(
    operations: &str,
    found: &ClientClustering,
) -> String {
    let noise = found.heterogeneity;
    let mut description = match noise {
        Some(h) if h.is_significant_and_large() => format!(
            "The means of {operations} differ by more than chance (Cochran’s Q {}, {}, I² {})",
            format_three_significant_digits(h.q),
            format_p_value(h.p),
            format_percent(h.i_squared)
        ),
        Some(h) => format!(
            "The means of {operations} are no further apart than requests scatter by themselves \
             (Cochran’s Q {}, {}, I² {}; p below 0.001 and I² of 75 % are needed)",
            format_three_significant_digits(h.q),
            format_p_value(h.p),
            format_percent(h.i_squared)
        ),
        None => {
            format!("How much single {operations} scatter is unknown, so chance is not ruled out")
        }
    };
    let fit = match found.latency_groups.len() {
        3.. => format!("; three groups explain {} of it", format_percent(found.gvf3)),
        2 => format!("; two groups explain {} of it", format_percent(found.gvf2)),
        _ if noise.is_some_and(|h| !h.is_significant_and_large()) => String::new(),
        _ => format!(
            ", but in no groups: the best cut in two explains {} of it (90 % are needed, 3 \
             clients and 5 % in each, 1.25 times apart)",
            format_percent(found.gvf2)
        ),
    };
    description += &fit;
    description.push('.');
    description
}
