//! Reads and writes the four fields that spell a routing in a plan file. No other code looks at them.

use serde_json::{Value, json};

use super::{FollowerReads, Routing, Target};
use crate::plan::NodeConfig;
use crate::plan::fields::{READ_FROM_FIELD, ROUTING_FIELDS, SEND_TO_LEADER_FIELD, WRITE_TO_FIELD};
use crate::plan::file::PlanFile;
use crate::plan::problem::ProblemCollector;
use crate::plan::spellings::saved_path;
use crate::protocol::ForwardedRead;

impl PlanFile {
    /// `sticky: false` and `send_to_leader` set both targets, and `read_from` and `write_to` replace one.
    pub fn routing(&self) -> Routing {
        let base = if !self.sticky || !self.has_leader() {
            Routing::HOME
        } else if self.send_to_leader {
            Routing::LEADER
        } else if self.read_from.is_none() && self.write_to.is_none() {
            Routing::STICKY_NODE
        } else {
            Routing::from_writes(Target::Leader)
        };
        Routing {
            reads: self.read_from.clone().unwrap_or(base.reads),
            writes: self.write_to.clone().unwrap_or(base.writes),
            names_reads: self.read_from.is_some(),
        }
    }

    /// Writes as few fields as spell it. Without a leader, stickiness means nothing.
    pub fn set_routing(&mut self, routing: &Routing) {
        let has_leader = self.has_leader();
        let is_stickiness = routing.is_stickiness();
        self.sticky = !(has_leader && is_stickiness && routing.stays_home());
        self.send_to_leader = has_leader && !routing.names_reads && routing.reads == Target::Leader;
        self.read_from = routing.names_reads.then(|| routing.reads.clone());
        self.write_to = None;
        if !is_stickiness && self.routing().writes != routing.writes {
            self.write_to = Some(routing.writes.clone());
        }
    }

    /// The values of [`ROUTING_FIELDS`], also of those that the file leaves out.
    pub fn routing_fields(&self) -> [(&'static str, Value); 4] {
        let [sticky, reads, writes, leader] = ROUTING_FIELDS;
        [
            (sticky, self.sticky.into()),
            (reads, json!(self.read_from)),
            (writes, json!(self.write_to)),
            (leader, self.send_to_leader.into()),
        ]
    }

    /// The same with the names and values of a saved file, as an experiment's variants have them.
    pub fn saved_routing_fields(&self) -> [(String, Value); 4] {
        let mut fields = self.routing_fields().map(|(path, value)| (saved_path(path), value));
        fields[0].1 = (!self.sticky).into();
        fields
    }

    /// Whether its clients have any choice but their home node.
    pub fn has_routing(&self) -> bool {
        self.has_leader() || !self.routing().stays_home()
    }

    pub fn routing_label(&self) -> String {
        let reads = if self.routed_forwarded_read().is_some() {
            FollowerReads::Forwarded
        } else if self.replaced_reads().is_empty() {
            FollowerReads::Served
        } else {
            FollowerReads::Replaced
        };
        self.routing().label(self.has_leader(), reads)
    }

    /// The reads of its protocol that may go through the leader.
    pub fn forwarded_reads(&self) -> Vec<ForwardedRead<'_>> {
        ForwardedRead::list(&self.cluster.protocol, self.cluster.custom.as_ref())
    }

    /// In the default mix, a routing of the reads replaces each of them by its local read.
    pub(in crate::plan) fn apply_routing_to_mix(&self, weights: &mut [(String, u32)]) {
        if self.routing().names_reads() && *weights == self.default_weights() {
            ForwardedRead::replace_in_mix(&self.forwarded_reads(), weights);
        }
    }

    /// The weights that are sent with its routing.
    pub fn sent_weights(&self) -> Vec<(String, u32)> {
        let mut weights = self.weights();
        self.apply_routing_to_mix(&mut weights);
        weights
    }

    /// The first of them that it routes to other nodes than the leader.
    pub fn routed_forwarded_read(&self) -> Option<ForwardedRead<'_>> {
        let routing = self.routing();
        let is_routed = routing.names_reads && routing.routes_reads();
        self.forwarded_reads().into_iter().find(|read| is_routed && self.sends(read.name))
    }

    /// Says that its routed reads may not be served where they are sent.
    pub fn describe_forwarded_read(&self) -> Option<String> {
        let ForwardedRead { name, local } = self.routed_forwarded_read()?;
        let advice = local.map(|local| {
            format!(" For reads that each node serves itself, put “{local}” into the mix instead.")
        });
        Some(format!(
            "“{name}” is no local read, so a follower may forward it to the leader.{}",
            advice.unwrap_or_default()
        ))
    }

    /// Each read that its routing has replaced in the default mix, with the local read in its place.
    pub fn replaced_reads(&self) -> Vec<(&str, &str)> {
        let names_reads = self.routing().names_reads;
        let reads = self.forwarded_reads().into_iter().filter(|_| names_reads);
        let pairs = reads.filter_map(|read| Some((read.name, read.local?)));
        pairs.filter(|(forwarded, local)| !self.sends(forwarded) && self.sends(local)).collect()
    }
}

pub(in crate::plan) fn validate_routing(
    file: &PlanFile,
    nodes: &[NodeConfig],
    problems: &mut ProblemCollector,
) -> Routing {
    const NO_LEADER: &str = "nodes of this protocol do not name a leader";
    if file.send_to_leader && !file.has_leader() {
        problems.add(SEND_TO_LEADER_FIELD, format!("{NO_LEADER}: leave it out"));
    }
    let known = Vec::from_iter(nodes.iter().map(|node| node.name.as_str()));
    for (field, target) in [(READ_FROM_FIELD, &file.read_from), (WRITE_TO_FIELD, &file.write_to)] {
        let Some(target) = target else { continue };
        let is_for_writes = field == WRITE_TO_FIELD;
        let keywords = Target::keywords(is_for_writes).join(", ");
        let advice = format!("Write {} or one of {keywords}", known.join(", "));
        let problem = match target {
            Target::StickyNode => {
                "is for both reads and writes: write “sticky: true” instead".into()
            }
            _ if is_for_writes && target.is_only_for_reads() => {
                format!("“{target}” is only for reads. {advice}")
            }
            _ if target.needs_leader() && !file.has_leader() => {
                format!("{NO_LEADER}: choose a target such as round_robin, or leave it out")
            }
            Target::Nodes(names) if names.is_empty() => format!("names no node. {advice}"),
            Target::Nodes(names)
                if let Some(name) = names.iter().find(|it| !known.contains(&it.as_str())) =>
            {
                format!("“{name}” is no node. {advice}")
            }
            _ => continue,
        };
        problems.add(field, problem);
    }
    file.routing()
}
