//! Derives the plan to compare a run's stickiness with.

use fwit_analysis::run::view::RunView;
use fwit_plan::plan::Plan;

use super::{has_known_leader, nothing_redirects};

/// A longer name is cut, so that it stays valid with a suffix.
const MAX_KEPT_NAME_CHARS: usize = 80;

/// A button's label, and the plan that differs from the run in where the clients go. `None` if
/// there is no such plan.
pub fn opposite_stickiness(run: &RunView, plan: Plan) -> Option<(&'static str, Plan)> {
    let toggle_label = if run.is_sticky() {
        "Run again with stickiness off"
    } else {
        "Run again with stickiness on"
    };
    if !nothing_redirects(run) {
        return Some((toggle_label, plan.with_stickiness_toggled()));
    }

    // Without redirects, clients reach the leader only if fwit sends them there.
    if !has_known_leader(run) {
        return None;
    }
    if !run.is_sticky() {
        return Some((
            toggle_label,
            Plan { send_to_leader: true, ..plan.with_stickiness_toggled() },
        ));
    }
    let name =
        String::from_iter(plan.name.chars().take(MAX_KEPT_NAME_CHARS)) + ", all on the leader";
    Some(("Run again with all clients on the leader", Plan { send_to_leader: true, name, ..plan }))
}
