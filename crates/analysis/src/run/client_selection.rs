//! Statistics of selected clients: counts, means and standard deviations over the measured window.
//! A run records nothing else per client.

use super::view::{ClientOpStats, RunView};

/// Statistics of the selected and of the other clients, for one operation or for all.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct SelectedVsOtherClients {
    /// The operation; `None` for all.
    pub op: Option<String>,
    /// The selected clients.
    pub selected: ClientOpStats,
    /// The other clients.
    pub others: ClientOpStats,
}

/// A row for all operations, then one for each operation with successful requests. `selected`
/// contains indexes into the run's list of clients.
pub fn client_selection_rows(
    run: &RunView,
    selected: &[u32],
    ops: &[String],
) -> Vec<SelectedVsOtherClients> {
    let mut total = SelectedVsOtherClients::default();
    let mut rows = Vec::new();
    let is_requested = |op: &String| ops.is_empty() || ops.contains(op);
    for (op_index, (op, _)) in run.ops.iter().enumerate().filter(|(_, (op, _))| is_requested(op)) {
        let mut row =
            SelectedVsOtherClients { op: Some(op.clone()), ..SelectedVsOtherClients::default() };
        for (i, client) in run.clients.iter().enumerate() {
            let Some(client_op) = client.ops.get(op_index) else { continue };
            let is_selected = selected.iter().any(|c| *c as usize == i);
            let sum = if is_selected { &mut row.selected } else { &mut row.others };
            *sum = pool_client_stats(*sum, *client_op);
        }
        total.selected = pool_client_stats(total.selected, row.selected);
        total.others = pool_client_stats(total.others, row.others);
        if row.selected.count + row.others.count > 0 {
            rows.push(row);
        }
    }
    // With a single operation, the row for all operations would be the same.
    if rows.len() != 1 {
        rows.insert(0, total);
    }
    rows
}

/// Count, mean and sample standard deviation of two sets of latencies combined.
fn pool_client_stats(a: ClientOpStats, b: ClientOpStats) -> ClientOpStats {
    if a.count == 0 || b.count == 0 {
        return if a.count == 0 { b } else { a };
    }
    let (n, m) = (a.count as f64, b.count as f64);
    let mean_difference = b.mean_us - a.mean_us;
    let squares = |op: ClientOpStats| op.sd_us.powi(2) * (op.count as f64 - 1.0);
    let spread = squares(a) + squares(b) + mean_difference.powi(2) * n * m / (n + m);
    ClientOpStats {
        count: a.count + b.count,
        mean_us: a.mean_us + mean_difference * m / (n + m),
        sd_us: (spread / (n + m - 1.0)).sqrt(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::run::sample::sample_run_view;
    use crate::run::view::VirtualClientView;
    use fwit_stats::moments::Moments;

    fn client_stats_from(values: &[u64]) -> ClientOpStats {
        let mut m = Moments::default();
        values.iter().for_each(|v| m.add(*v));
        ClientOpStats { count: m.count(), mean_us: m.mean(), sd_us: m.sd() }
    }

    #[test]
    fn pooled_client_stats_equal_stats_of_all_samples() {
        let mut run = sample_run_view("a", 1.0);
        run.clients = [&[3, 9][..], &[1, 100, 7], &[5], &[]]
            .map(|values| VirtualClientView {
                ops: vec![client_stats_from(values)],
                ..VirtualClientView::default()
            })
            .to_vec();
        let rows = client_selection_rows(&run, &[0, 1, 3], &[]);
        let [row] = &rows[..] else { panic!("{rows:?}") };
        let all = client_stats_from(&[3, 9, 1, 100, 7]);
        assert_eq!((row.op.as_deref(), row.selected.count), (Some("get"), 5));
        assert!((row.selected.mean_us - all.mean_us).abs() < 1e-9);
        assert!((row.selected.sd_us - all.sd_us).abs() < 1e-9);
        assert_eq!(row.others, client_stats_from(&[5]));
        assert_eq!(
            super::client_selection_rows(&run, &[0], &["set".into()]).len(),
            1,
            "the sum of nothing"
        );
    }
}
