//! The numbers of selected clients: counts, means and standard deviations over the measured window,
//! which are all that a run has per client.

use super::view::{ClientOp, RunView};

/// The numbers of some clients for one operation, or for all.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ChosenRow {
    /// The operation; `None` for all.
    pub op: Option<String>,
    /// The selected clients.
    pub chosen: ClientOp,
    /// The other clients.
    pub others: ClientOp,
}

/// A row for all operations, then one for each that has answers. `chosen` has indexes in the run's
/// list of clients.
pub fn rows(run: &RunView, chosen: &[u32], ops: &[String]) -> Vec<ChosenRow> {
    let mut total = ChosenRow::default();
    let mut rows = Vec::new();
    let wanted = |op: &String| ops.is_empty() || ops.contains(op);
    for (place, (op, _)) in run.ops.iter().enumerate().filter(|(_, (op, _))| wanted(op)) {
        let mut row = ChosenRow { op: Some(op.clone()), ..ChosenRow::default() };
        for (i, client) in run.clients.iter().enumerate() {
            let Some(client_op) = client.ops.get(place) else { continue };
            let is_chosen = chosen.iter().any(|c| *c as usize == i);
            let sum = if is_chosen { &mut row.chosen } else { &mut row.others };
            *sum = joined(*sum, *client_op);
        }
        total.chosen = joined(total.chosen, row.chosen);
        total.others = joined(total.others, row.others);
        if row.chosen.count + row.others.count > 0 {
            rows.push(row);
        }
    }
    // With a single operation, the row for all operations would be the same.
    if rows.len() != 1 {
        rows.insert(0, total);
    }
    rows
}

/// Count, mean and sample standard deviation of two sets of answers together.
fn joined(a: ClientOp, b: ClientOp) -> ClientOp {
    if a.count == 0 || b.count == 0 {
        return if a.count == 0 { b } else { a };
    }
    let (n, m) = (a.count as f64, b.count as f64);
    let apart = b.mean_us - a.mean_us;
    let squares = |op: ClientOp| op.sd_us.powi(2) * (op.count as f64 - 1.0);
    let spread = squares(a) + squares(b) + apart.powi(2) * n * m / (n + m);
    ClientOp {
        count: a.count + b.count,
        mean_us: a.mean_us + apart * m / (n + m),
        sd_us: (spread / (n + m - 1.0)).sqrt(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::run::sample::sample;
    use crate::run::view::ClientView;
    use fwit_stats::moments::Moments;

    fn client_op(values: &[u64]) -> ClientOp {
        let mut m = Moments::default();
        values.iter().for_each(|v| m.add(*v));
        ClientOp { count: m.count(), mean_us: m.mean(), sd_us: m.sd() }
    }

    #[test]
    fn clients_together_are_as_their_answers_together() {
        let mut run = sample("a", 1.0);
        run.clients = [&[3, 9][..], &[1, 100, 7], &[5], &[]]
            .map(|values| ClientView { ops: vec![client_op(values)], ..ClientView::default() })
            .to_vec();
        let rows = rows(&run, &[0, 1, 3], &[]);
        let [row] = &rows[..] else { panic!("{rows:?}") };
        let all = client_op(&[3, 9, 1, 100, 7]);
        assert_eq!((row.op.as_deref(), row.chosen.count), (Some("get"), 5));
        assert!((row.chosen.mean_us - all.mean_us).abs() < 1e-9);
        assert!((row.chosen.sd_us - all.sd_us).abs() < 1e-9);
        assert_eq!(row.others, client_op(&[5]));
        assert_eq!(super::rows(&run, &[0], &["set".into()]).len(), 1, "the sum of nothing");
    }
}
