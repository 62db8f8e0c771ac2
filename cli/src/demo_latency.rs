//! How a demo slows its cluster. `fwit demo` and `cargo xtask demo` both compile this file, because
//! xtask must start without building fwit.

/// The flags that set a cluster's latency.
const LATENCY_FLAGS: [&str; 5] =
    ["--client-ms", "--hop-ms", "--read-ms", "--write-ms", "--redirect-ms"];

/// Each is slow enough that even a weak browser on the same machine shows its effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DemoLatency {
    /// Reads are costly, so the leader serves far fewer requests if it gets them all. Some
    /// reads from followers are stale.
    SaturatedLeader,
    DistantLeader,
    /// One node serves 25 requests/s.
    BusyLeader,
    SetByUser,
}

impl DemoLatency {
    pub fn choose(
        is_busy: bool,
        is_distant: bool,
        mut user_flags: impl Iterator<Item = impl AsRef<str>>,
    ) -> DemoLatency {
        if is_busy {
            DemoLatency::BusyLeader
        } else if user_flags.any(|flag| {
            LATENCY_FLAGS.contains(&flag.as_ref().split('=').next().unwrap_or_default())
        }) {
            DemoLatency::SetByUser
        } else if is_distant {
            DemoLatency::DistantLeader
        } else {
            DemoLatency::SaturatedLeader
        }
    }

    /// To the leader, and to each follower.
    fn round_trips_ms(self) -> Option<[u32; 2]> {
        match self {
            DemoLatency::SaturatedLeader => Some([30, 12]),
            DemoLatency::DistantLeader => Some([400, 5]),
            DemoLatency::BusyLeader | DemoLatency::SetByUser => None,
        }
    }

    /// The `demo_rtt` of the page's link.
    pub fn leader_rtt_ms(self) -> u32 {
        self.round_trips_ms().map_or(0, |[leader, _]| leader)
    }

    pub fn cluster_flags(self, nodes: usize) -> Vec<String> {
        let round_trips = self.round_trips_ms().map(|[leader, follower]| {
            format!(
                "--client-ms={leader}{}",
                format!(",{follower}").repeat(nodes.saturating_sub(1))
            )
        });
        let service_times: &[&str] = match self {
            DemoLatency::SaturatedLeader => {
                &["--read-ms=50", "--write-ms=40", "--hop-ms=5", "--lag-ms=100"]
            }
            DemoLatency::BusyLeader => &["--read-ms=40", "--write-ms=40"],
            DemoLatency::DistantLeader | DemoLatency::SetByUser => &[],
        };
        round_trips.into_iter().chain(service_times.iter().map(|flag| (*flag).to_owned())).collect()
    }

    pub fn notice(self) -> Option<String> {
        match self {
            DemoLatency::SaturatedLeader => Some(
                "The nodes are slowed on purpose, so that a few clients can saturate the leader."
                    .into(),
            ),
            DemoLatency::DistantLeader => Some(format!(
                "n1 has a {} ms round-trip time on purpose, like a node on another continent.",
                self.leader_rtt_ms()
            )),
            DemoLatency::BusyLeader | DemoLatency::SetByUser => None,
        }
    }
}
