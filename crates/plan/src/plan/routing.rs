//! Where a plan's reads go, where its writes go, and the name of that routing.

mod spelling;
mod target;

use serde::{Deserialize, Serialize};

pub(super) use self::spelling::validate_routing;
pub use self::target::Target;
use crate::protocol::OperationKind;

pub const STICKY: &str = "sticky";
pub const NOT_STICKY: &str = "not sticky";
/// In the name of a run, it replaces a routing that needs the leader.
pub const LEADER_NOT_AMONG_NODES: &str = "leader not among the nodes";
const HOME_NODES: &str = "home nodes";
const ROUND_ROBIN: &str = "round robin";
const ROUND_ROBIN_READS: &str = "round robin for reads only";
const LEAST_BUSY: &str = "least busy node";
const WRITES_TO: &str = "writes to ";
const WITH_WRITES_TO: &str = " with writes to ";

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Routing {
    reads: Target,
    writes: Target,
    /// Whether the plan asks for that target of reads by name. fwit then prefers the reads that a
    /// follower serves itself, and checks that they arrive. Otherwise reads go home or to the leader.
    names_reads: bool,
}

/// Who executes the reads that a routing sends to a follower.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum FollowerReads {
    #[default]
    Served,
    /// The follower, because local reads have replaced those that it would forward.
    Replaced,
    /// Perhaps the leader.
    Forwarded,
}

impl FollowerReads {
    const ALL: [FollowerReads; 3] = [Self::Served, Self::Replaced, Self::Forwarded];

    /// The words before the target in a label.
    fn opening(self) -> &'static str {
        match self {
            Self::Served => "reads from ",
            Self::Replaced => "local reads from ",
            Self::Forwarded => "reads sent to ",
        }
    }
}

impl Default for Routing {
    fn default() -> Routing {
        Routing::LEADER
    }
}

impl Routing {
    pub const HOME: Routing =
        Routing { reads: Target::Home, writes: Target::Home, names_reads: false };
    pub const LEADER: Routing =
        Routing { reads: Target::Leader, writes: Target::Leader, names_reads: false };
    pub const STICKY_NODE: Routing =
        Routing { reads: Target::StickyNode, writes: Target::StickyNode, names_reads: false };

    /// As with `read_from` and `write_to`.
    pub fn new(reads: Target, writes: Target) -> Routing {
        Routing { reads, writes, names_reads: true }
    }

    /// As with only `read_from`, if there is a leader.
    pub fn from_reads(reads: Target) -> Routing {
        Routing::new(reads, Target::Leader)
    }

    /// As with only `write_to`.
    pub fn from_writes(writes: Target) -> Routing {
        Routing { writes, ..Routing::HOME }
    }

    pub fn reads(&self) -> &Target {
        &self.reads
    }

    pub fn writes(&self) -> &Target {
        &self.writes
    }

    pub fn target_of(&self, kind: OperationKind) -> &Target {
        if kind == OperationKind::Read { &self.reads } else { &self.writes }
    }

    pub fn names_reads(&self) -> bool {
        self.names_reads
    }

    /// Whether it only says that clients stick to the leader, or that they don't.
    pub fn is_stickiness(&self) -> bool {
        !self.names_reads && self.reads == self.writes
    }

    /// Whether each client sends all its requests to its home node.
    pub fn stays_home(&self) -> bool {
        self.reads == Target::Home && self.writes == Target::Home
    }

    /// Whether it deliberately sends reads to other nodes than the leader.
    pub fn routes_reads(&self) -> bool {
        !self.is_stickiness() && !self.reads.is_leader()
    }

    pub fn needs_leader(&self) -> bool {
        self.reads.needs_leader() || self.writes.needs_leader()
    }

    /// Its name in runs, comparisons and the form: `sticky`, `reads from followers`. It has no comma.
    pub fn label(&self, has_leader: bool, reads: FollowerReads) -> String {
        let whole = match (&self.reads, &self.writes) {
            _ if reads != FollowerReads::Served => None,
            (Target::Home, Target::Home) => Some(if has_leader { NOT_STICKY } else { HOME_NODES }),
            _ if self.is_stickiness() => Some(STICKY),
            (Target::RoundRobin, Target::RoundRobin) => Some(ROUND_ROBIN),
            (Target::RoundRobin, Target::Leader) => Some(ROUND_ROBIN_READS),
            (Target::LeastBusy, Target::LeastBusy) => Some(LEAST_BUSY),
            _ => None,
        };
        if let Some(label) = whole {
            return label.into();
        }
        let writes = self.writes.describe();
        if self.reads == Target::Home && !self.names_reads {
            return format!("{WRITES_TO}{writes}");
        }
        let of_reads = format!("{}{}", reads.opening(), self.reads.describe());
        let usual_writes = if has_leader { Target::Leader } else { Target::Home };
        if self.writes == usual_writes { of_reads } else { of_reads + WITH_WRITES_TO + &writes }
    }
}

/// Whether this part of a run's name is the label of a routing.
pub fn is_routing_label(part: &str) -> bool {
    const WHOLE: [&str; 7] = [
        STICKY,
        NOT_STICKY,
        LEADER_NOT_AMONG_NODES,
        HOME_NODES,
        ROUND_ROBIN,
        ROUND_ROBIN_READS,
        LEAST_BUSY,
    ];
    let mut openings =
        FollowerReads::ALL.map(FollowerReads::opening).into_iter().chain([WRITES_TO]);
    let targets = openings.find_map(|opening| part.strip_prefix(opening));
    WHOLE.contains(&part)
        || targets.is_some_and(|text| text.split(WITH_WRITES_TO).all(Target::is_description))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::plan::serialization::{parse_plan, to_plan_file};
    use crate::plan::settings::{Setting, change_plan};
    use crate::plan::{Plan, PlanDraft};

    const OF_WRITES: [&str; 6] = ["leader", "home", "round_robin", "least_busy", "n2", "n1,n3"];

    fn plan_of(protocol: &str, fields: &str) -> Result<Plan, String> {
        let nodes = r#"["http://a:1", "http://b:1", "http://c:1"]"#;
        parse_plan(&format!(
            r#"{{{fields} "cluster": {{"protocol": "{protocol}", "nodes": {nodes}}}}}"#
        ))
        .map_err(|problems| problems[0].to_string())
    }

    fn with_flags(protocol: &str, flags: &str) -> Result<Plan, String> {
        // As with `--set` and `--vary`, the plan is saved between two flags.
        let set = |plan, flag: &str| change_plan(&plan, &[flag.parse::<Setting>().unwrap()]);
        flags.split(' ').try_fold(plan_of(protocol, "")?, set)
    }

    fn targets(plan: &Plan) -> String {
        format!("{} {}", plan.routing.reads, plan.routing.writes)
    }

    #[test]
    fn each_spelling_sets_its_targets() {
        for (fields, expected, label) in [
            ("", "sticky sticky", "sticky"),
            (r#""sticky": false,"#, "home home", "not sticky"),
            (r#""sticky": false, "send_to_leader": true,"#, "home home", "not sticky"),
            (r#""send_to_leader": true,"#, "leader leader", "sticky"),
            (r#""read_from": "leader","#, "leader leader", "reads from the leader"),
            (r#""read_from": "home","#, "home leader", "reads from home nodes"),
            (
                r#""read_from": "followers", "send_to_leader": true,"#,
                "followers leader",
                "reads from followers",
            ),
            (r#""read_from": ["n1", "n3"],"#, "n1,n3 leader", "reads from nodes n1+n3"),
            (r#""write_to": "leader","#, "home leader", "writes to the leader"),
            (
                r#""read_from": "round_robin", "write_to": "round_robin","#,
                "round_robin round_robin",
                "round robin",
            ),
            (
                r#""read_from": "n2", "sticky": false,"#,
                "n2 home",
                "reads from node n2 with writes to home nodes",
            ),
        ] {
            let plan = plan_of("etcd", fields).unwrap();
            assert_eq!([targets(&plan), plan.routing_label()], [expected, label], "{fields}");
        }
        let leaderless = plan_of("s3", r#""read_from": "least_busy","#).unwrap();
        assert_eq!(targets(&leaderless), "least_busy home");
    }

    #[test]
    fn a_later_flag_wins() {
        for (flags, expected) in [
            ("sticky=true", "leader leader"),
            ("read_from=followers sticky=true", "leader leader"),
            ("read_from=followers write_to=n1 sticky=false", "home home"),
            ("sticky=true read_from=nearest", "nearest leader"),
            ("sticky=false write_to=leader", "home leader"),
            ("write_to=home read_from=followers", "followers home"),
            ("read_from=[n1,n2] write_to=least_busy", "n1,n2 least_busy"),
            ("read_from=followers read_from=none", "sticky sticky"),
        ] {
            assert_eq!(targets(&with_flags("etcd", flags).unwrap()), expected, "{flags}");
        }
    }

    #[test]
    fn every_pair_has_its_own_label_and_survives_its_file_and_the_form() {
        for protocol in ["etcd", "consul"] {
            let mut labels = BTreeSet::new();
            for reads in OF_WRITES.into_iter().chain(["followers", "nearest", "none"]) {
                for writes in OF_WRITES {
                    let plan =
                        with_flags(protocol, &format!("write_to={writes} read_from={reads}"))
                            .unwrap();
                    let label = plan.routing_label();
                    assert!(is_routing_label(&label) && !label.contains(','), "{label}");
                    assert!(labels.insert(label.clone()) || plan.routing.stays_home(), "{label}");
                    assert_eq!(crate::plan::validate_plan(&to_plan_file(&plan)).unwrap(), plan);
                    let named = plan.clone().with_generated_name_if_unnamed();
                    assert_eq!(PlanDraft::from_plan(&plan).to_plan().unwrap(), named);
                }
            }
        }
        assert!(!is_routing_label("reads from the cache"));
    }

    #[test]
    fn only_a_forwarded_read_is_replaced_and_the_label_says_so() {
        for (protocol, flags, read, label) in [
            ("etcd", "read_from=followers", "get", "reads from followers"),
            ("consul", "read_from=followers", "get_stale", "local reads from followers"),
            ("consul", "read_from=followers mix.get=1", "get", "reads sent to followers"),
            ("consul", "write_to=leader", "get", "writes to the leader"),
        ] {
            let plan = with_flags(protocol, flags).unwrap();
            assert!(to_plan_file(&plan).sends(read), "{protocol} {flags}");
            assert_eq!(plan.routing_label(), label);
        }
    }

    #[test]
    fn a_target_that_cannot_work_is_refused() {
        for (protocol, flag, message) in [
            ("etcd", "write_to=followers", "is only for reads"),
            ("etcd", "read_from=n4", "“n4” is no node. Write n1, n2, n3 or one of leader"),
            ("etcd", "read_from=[]", "names no node"),
            ("etcd", "read_from=sticky", "“sticky: true”"),
            ("s3", "read_from=followers", "do not name a leader"),
            ("s3", "write_to=leader", "do not name a leader"),
        ] {
            let problem = with_flags(protocol, flag).unwrap_err();
            assert!(problem.contains(message), "{problem}");
        }
    }
}
