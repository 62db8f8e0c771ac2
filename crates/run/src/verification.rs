//! Correctness checks: keys and counters read back after the load, and reads checked under load.
//! Files and views use the same types.

use serde::{Deserialize, Serialize};

use crate::counted::thousands;

/// Most findings of each kind that are kept.
pub const KEPT_MAX: usize = 20;

/// What can be wrong with a key, a counter or a read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Violation {
    /// An acknowledged write is missing: the key does not exist.
    Missing,
    /// The key has a value that an acknowledged write or delete had replaced.
    Outdated,
    /// The key has a value that this run did not write.
    Foreign,
    /// The key has a value whose write the cluster had refused.
    Refused,
    /// The nodes of a cluster without a leader still have different values.
    Differs,
    /// A counter is lower than the sum of its acknowledged increments.
    CounterLow,
    /// A counter is higher than the sum of all increments that were sent.
    CounterHigh,
    /// A read during the load found a value that had been replaced before the read began.
    StaleRead,
    /// A read during the load found a value that this run did not write, although this run had
    /// written the key.
    ForeignRead,
    /// A read during the load found a value whose write the cluster had refused.
    RefusedRead,
}

/// Keys or counters that could not be checked, and why.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Unchecked {
    /// The reason, as text.
    pub why: String,
    /// How many.
    pub count: u64,
}

/// What the checks of a run found.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Verification {
    /// Keys with the state that the acknowledged writes left.
    pub present: u64,
    /// How many of `present` were correct only when read again, a second or two later.
    #[serde(default)]
    pub late: u64,
    /// Keys that are absent although their last operation was an acknowledged write.
    pub missing: u64,
    /// Keys with a value that an acknowledged write or delete had replaced.
    #[serde(default)]
    pub outdated: u64,
    /// Keys with a value that this run did not write.
    #[serde(default)]
    pub foreign: u64,
    /// Keys with a value whose write was refused.
    #[serde(default)]
    pub refused: u64,
    /// Keys of which the nodes had different values until the end of the check.
    #[serde(default)]
    pub differs: u64,
    /// How many of `present` exist, but were not compared: fwit does not know where a response has
    /// the value.
    #[serde(default)]
    pub not_compared: u64,
    /// Keys that could not be checked.
    pub unchecked: u64,
    /// Why they could not be checked. The counts add up to `unchecked`.
    #[serde(default)]
    pub reasons: Vec<Unchecked>,
    /// Some of the missing keys.
    pub examples: Vec<String>,
    /// The counters; empty in older files.
    #[serde(default)]
    pub counters: Counters,
    /// Reads under load.
    #[serde(default)]
    pub reads: Vec<ReadsFile>,
    /// Violations, the first ones of each kind.
    #[serde(default)]
    pub findings: Vec<FindingFile>,
    /// Whether the keys are linearizable; null in older files, and if no operation was recorded.
    #[serde(default)]
    pub linearizable: Option<Linearizable>,
}

/// The counters that a run incremented, read before and after.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counters {
    /// Counters that rose by the acknowledged increments, or by more, up to the increments that
    /// were sent without an answer.
    pub right: u64,
    /// Counters that rose by less.
    pub low: u64,
    /// Counters that rose by more.
    pub high: u64,
    /// Acknowledged increments that are missing.
    pub lost: u64,
    /// Increments beyond all those that were sent.
    pub extra: u64,
    /// Counters that could not be checked, and why.
    pub unchecked: Vec<Unchecked>,
}

/// Whether, for each key, some order of its operations explains all values that were read.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Linearizable {
    /// Number of checked keys.
    pub keys: u64,
    /// Number of their writes and reads.
    pub operations: u64,
    /// Why they could not be checked, as text; null if they were.
    pub not_checked: Option<String>,
    /// Number of keys without such an order.
    pub broken: u64,
    /// Operations on values that were no longer in memory.
    pub forgotten: u64,
    /// Operations that contradict each other, for up to 20 keys.
    pub contradictions: Vec<Contradiction>,
}

/// Operations on a key that no order explains.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Contradiction {
    pub key: String,
    /// In the order in which they began.
    pub operations: Vec<OperationFile>,
}

/// A write, or a read that found a value.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OperationFile {
    /// Its name.
    pub op: String,
    /// Whether it writes the value.
    pub writes: bool,
    /// Its value: `A` was written first, `B` after it.
    pub value: String,
    /// The client that sent it.
    pub client: u32,
    /// The node that answered, or was asked.
    pub node: String,
    /// When it was sent, µs since the start of the run.
    pub began_us: u64,
    /// When its answer came, µs since the start of the run; null without one.
    pub ended_us: Option<u64>,
}

/// A guarantee that a cluster gives its clients.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Promise {
    pub what: &'static str,
    /// The headline if it was not kept.
    pub broken: &'static str,
    /// Whether it was kept; `None` if that could not be checked.
    pub kept: Option<bool>,
    /// What was found, or why it could not be checked.
    pub words: String,
}

/// Reads under load, for one operation and the node that answered.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ReadsFile {
    pub op: String,
    /// The node that answered.
    pub node: String,
    /// Reads of keys that this run had written, if they could be checked.
    pub checked: u64,
    /// How many of `checked` found a value that had been replaced before the read began.
    pub stale: u64,
    /// How many of `stale` break a guarantee: the leader answered, or the operation promises the
    /// newest value from any node.
    #[serde(default)]
    pub broken: u64,
    /// How many of `checked` found a value that this run did not write.
    pub foreign: u64,
    /// How many of `checked` found a value whose write was refused.
    #[serde(default)]
    pub refused: u64,
    /// Reads that found a value that was no longer in memory.
    pub unjudged: u64,
    /// Lower bound of the mean staleness, µs; 0 if no read was stale.
    pub stale_mean_us: f64,
    /// Lower bound of the largest staleness, µs.
    pub stale_max_us: u64,
}

/// One violation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FindingFile {
    pub what: Violation,
    pub key: String,
    /// The operation that found it.
    pub op: String,
    /// The node that answered.
    pub node: String,
    /// The client that asked; null for the read-back after the load.
    #[serde(rename = "entity")]
    pub client: Option<u32>,
    /// When the read began, µs since the start of the run.
    pub at_us: u64,
    /// For a stale read: how long ago the value had been replaced, at least, µs.
    pub stale_us: Option<u64>,
    /// What was found, for people.
    pub words: String,
}

impl Verification {
    /// Reads under load that found a replaced value.
    pub fn stale(&self) -> u64 {
        self.reads.iter().map(|r| r.stale).sum()
    }

    /// Keys and reads with a value whose write was refused.
    pub fn refused(&self) -> u64 {
        self.reads.iter().map(|r| r.refused).fold(self.refused, u64::saturating_add)
    }

    /// Keys and increments whose acknowledged writes are gone.
    pub fn lost(&self) -> u64 {
        self.missing.saturating_add(self.outdated).saturating_add(self.counters.lost)
    }

    /// Stale reads although the protocol promises the newest value.
    pub fn broken(&self) -> u64 {
        self.reads.iter().map(|r| r.broken.min(r.stale)).sum()
    }

    /// The cluster's guarantees, and whether it kept them. Guarantees that the run did not test are
    /// not listed.
    pub fn promises(&self) -> Vec<Promise> {
        let sum = |count: fn(&ReadsFile) -> u64| self.reads.iter().map(count).sum::<u64>();
        let c = &self.counters;
        let (checked, allowed) = (sum(|r| r.checked), self.stale() - self.broken());
        let allowed = match allowed {
            0 => String::new(),
            n => format!("; {} more at followers, where the protocol allows it", thousands(n)),
        };
        let order = self.linearizable.iter().filter(|l| l.not_checked.is_none());
        let (keys, broken) = order.fold((0, 0), |(k, b), l| (k + l.keys, b + l.broken));
        let found = [
            Found {
                what: "acknowledged writes are kept",
                broken: "Acknowledged writes were lost",
                tried: self.read_back(),
                wrong: self.missing + self.outdated,
                words: if self.missing + self.outdated == 0 && self.not_compared > 0 {
                    self.only_existence()
                } else {
                    listed(&[
                        (self.missing, "key is absent", "keys are absent"),
                        (self.outdated, "key holds an older value", "keys hold an older value"),
                    ])
                },
                unchecked: &self.reasons,
            },
            Found {
                what: "nodes have the same values",
                broken: "Nodes have different values",
                // Only nodes without a leader are compared.
                tried: self.differs,
                wrong: self.differs,
                words: listed(&[(
                    self.differs,
                    "key still differed 30 s after the load",
                    "keys still differed 30 s after the load",
                )]),
                unchecked: &[],
            },
            Found {
                what: "refused writes have no effect",
                broken: "Refused writes took effect",
                tried: self.refused(),
                wrong: self.refused(),
                words: listed(&[
                    (self.refused, "key holds a refused value", "keys hold refused values"),
                    (self.refused() - self.refused, "read found one", "reads found some"),
                ]),
                unchecked: &[],
            },
            Found {
                what: "values are as written",
                broken: "Values are not as written",
                tried: self.present - self.not_compared.min(self.present) + checked,
                wrong: self.foreign + sum(|r| r.foreign),
                words: listed(&[
                    (self.foreign, "key holds an unknown value", "keys hold unknown values"),
                    (sum(|r| r.foreign), "read found one", "reads found some"),
                ]),
                unchecked: &[],
            },
            Found {
                what: "reads find the newest value",
                broken: "Reads missed acknowledged writes",
                tried: checked,
                wrong: self.broken(),
                words: format!(
                    "{} of {} reads were stale{allowed}",
                    thousands(self.broken()),
                    thousands(checked)
                ),
                unchecked: &[],
            },
            Found {
                what: "counters add up",
                broken: "Counters do not add up",
                tried: c.right + c.low + c.high,
                wrong: c.low + c.high,
                words: listed(&[
                    (c.lost, "increment is missing", "increments are missing"),
                    (c.extra, "increment is too many", "increments are too many"),
                ]),
                unchecked: &c.unchecked,
            },
            Found {
                what: "keys are linearizable",
                broken: "Not linearizable",
                tried: keys,
                wrong: broken,
                words: listed(&[(broken, "key contradicts itself", "keys contradict themselves")]),
                unchecked: &[],
            },
        ];
        found.into_iter().filter_map(Found::promise).collect()
    }

    /// Keys that were read after the load.
    pub fn read_back(&self) -> u64 {
        let wrong = [self.missing, self.outdated, self.foreign, self.refused, self.differs];
        wrong.into_iter().fold(self.present, u64::saturating_add)
    }

    /// That only the existence of keys was checked, and why.
    pub fn only_existence(&self) -> String {
        let (not_compared, all) = (thousands(self.not_compared), thousands(self.present));
        let keys = if self.not_compared == self.present {
            all
        } else {
            format!("{not_compared} of {all}")
        };
        format!(
            "{keys} keys were only checked for existence, because the protocol does not say where a \
             response has the value"
        )
    }

    /// Violations to show before all numbers.
    pub fn headlines(&self) -> impl Iterator<Item = String> {
        let broken = self.promises().into_iter().filter(|promise| promise.kept == Some(false));
        broken.map(|promise| format!("{}: {}.", promise.broken, promise.words))
    }
}

/// `2 keys are absent, 1 key holds an older value`, without the parts whose count is 0.
fn listed(parts: &[(u64, &str, &str)]) -> String {
    let some = parts.iter().filter(|part| part.0 > 0);
    let counted = |(n, singular, plural): &(u64, &str, &str)| {
        format!("{} {}", thousands(*n), if *n == 1 { singular } else { plural })
    };
    some.map(counted).collect::<Vec<_>>().join(", ")
}

/// The result for one guarantee.
struct Found<'a> {
    what: &'static str,
    broken: &'static str,
    tried: u64,
    wrong: u64,
    words: String,
    unchecked: &'a [Unchecked],
}

impl Found<'_> {
    fn promise(self) -> Option<Promise> {
        let Found { what, broken, tried, wrong, words, unchecked } = self;
        let (kept, words) = match (wrong, tried, unchecked) {
            (0, 0, []) => return None,
            (0, 0, all) => {
                let why = all.iter().map(|u| format!("{}: {}", u.why, thousands(u.count)));
                (None, why.collect::<Vec<_>>().join("; "))
            }
            (0, ..) if words.is_empty() => (Some(true), format!("{} checked", thousands(tried))),
            _ => (Some(wrong == 0), words),
        };
        Some(Promise { what, broken, kept, words })
    }
}
