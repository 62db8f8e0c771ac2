//! Computes the share of redirected requests in each scope that has any.

use crate::judgement::statistic::Scope;
use crate::run::view::OperationKind;

pub(super) struct RedirectCounts<'a> {
    pub op: &'a str,
    pub issued: u64,
    pub redirected: u64,
}

pub(super) fn redirected_shares<'a>(
    counts: impl Iterator<Item = RedirectCounts<'a>>,
    kinds: &[(String, OperationKind)],
) -> Vec<(Scope, f64)> {
    let counts = Vec::from_iter(counts);
    let kind_of = |op: &str| kinds.iter().find(|(name, _)| name == op).map(|(_, kind)| *kind);
    let mut scopes = Vec::new();
    for RedirectCounts { op, .. } in counts.iter().filter(|counts| counts.redirected > 0) {
        let affected =
            [Some(Scope::All), kind_of(op).map(Scope::Kind), Some(Scope::Operation((*op).into()))];
        for scope in affected.into_iter().flatten() {
            if !scopes.contains(&scope) {
                scopes.push(scope);
            }
        }
    }
    let with_share = |scope: Scope| {
        let (mut issued, mut redirected) = (0.0, 0.0);
        for counts in &counts {
            let is_included = match &scope {
                Scope::All => true,
                Scope::Kind(kind) => kind_of(counts.op) == Some(*kind),
                Scope::Operation(op) => counts.op == op,
            };
            if is_included {
                issued += counts.issued as f64;
                redirected += counts.redirected as f64;
            }
        }
        (scope, redirected / f64::max(issued, 1.0))
    };
    scopes.into_iter().map(with_share).collect()
}
