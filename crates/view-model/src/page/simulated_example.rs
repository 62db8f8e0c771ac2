//! The settings of the simulated example that a visitor can explore, and its plans.

use fwit_plan::plan::{FollowerReadMode, SimRoundTrip};
use fwit_plan::plan::{Plan, preset_plan};
use fwit_quantities::units::Micros;

use super::query::query_values;

const PRESET: &str = "saturated leader";
const WARMUP_S: f64 = 2.0;
const DURATION_S: f64 = 60.0;
const FORWARDING_PARAMETER: &str = "forward";

#[derive(Clone, Copy, Debug)]
pub struct Slider {
    /// Its name in the address.
    pub parameter: &'static str,
    pub label: &'static str,
    pub unit: &'static str,
    pub min: u32,
    pub max: u32,
    /// That of the preset.
    default: u32,
}

pub const SLIDERS: [Slider; 4] = [
    Slider { parameter: "clients", label: "Clients", unit: "", min: 1, max: 48, default: 12 },
    Slider { parameter: "reads", label: "Share of reads", unit: "%", min: 5, max: 95, default: 40 },
    Slider {
        parameter: "distance",
        label: "Distance to the leader",
        unit: "ms",
        min: 2,
        max: 150,
        default: 30,
    },
    Slider {
        parameter: "service",
        label: "Leader's time per request",
        unit: "ms",
        min: 1,
        max: 60,
        default: 20,
    },
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ExampleSettings {
    /// In the order of [`SLIDERS`], and within their limits.
    pub values: [u32; 4],
    pub forwards_reads: bool,
}

impl Default for ExampleSettings {
    fn default() -> ExampleSettings {
        ExampleSettings { values: SLIDERS.map(|slider| slider.default), forwards_reads: false }
    }
}

impl ExampleSettings {
    /// A missing or unreadable value is the default.
    pub(super) fn from_query(query: &str) -> ExampleSettings {
        let number = |name| query_values(query, name).last()?.parse::<u32>().ok();
        ExampleSettings {
            values: SLIDERS
                .map(|it| number(it.parameter).unwrap_or(it.default).clamp(it.min, it.max)),
            forwards_reads: number(FORWARDING_PARAMETER) == Some(1),
        }
    }

    pub(super) fn to_query(self) -> String {
        let values = SLIDERS.iter().map(|slider| slider.parameter).zip(self.values);
        let pairs = values.chain([(FORWARDING_PARAMETER, self.forwards_reads.into())]);
        Vec::from_iter(pairs.map(|(name, value)| format!("{name}={value}"))).join("&")
    }

    /// Without and with stickiness.
    pub fn plans(self) -> Option<[Plan; 2]> {
        let [clients, read_percent, distance_ms, service_ms] = self.values;
        let mut plan = preset_plan(PRESET)?;
        plan.name = "Simulated example, sticky".into();
        plan.load.clients = clients;
        plan.load.warmup = Micros::from_secs(WARMUP_S);
        plan.load.duration = Micros::from_secs(DURATION_S);
        for (operation, weight) in &mut plan.mix {
            match operation.as_str() {
                "get" => *weight = read_percent,
                "set" => *weight = 100 - read_percent,
                _ => {}
            }
        }

        let cluster = plan.cluster.sim.as_mut()?;
        let [leader, follower, ..] = &mut cluster.nodes[..] else { return None };
        leader.distance.mean_ms = distance_ms.into();
        (leader.read.mean_ms, leader.write.mean_ms) = (service_ms.into(), service_ms.into());
        // The clients are between the followers and the leader.
        let mean_ms = leader.distance.mean_ms + follower.distance.mean_ms;
        cluster.between = SimRoundTrip { mean_ms, ..cluster.between };
        if self.forwards_reads {
            cluster.reads = FollowerReadMode::Forward;
        }
        Some([plan.clone().with_stickiness_toggled(), plan])
    }
}

#[cfg(test)]
mod tests {
    use fwit_plan::plan::serialization::{parse_plan, plan_to_json};

    use super::*;
    use crate::page::route::Route;

    #[test]
    fn it_begins_with_the_cluster_of_the_preset() {
        let [not_sticky, sticky] = ExampleSettings::default().plans().unwrap();
        assert_eq!(sticky.cluster, preset_plan(PRESET).unwrap().cluster);
        assert!(not_sticky.routing.stays_home() && !sticky.routing.stays_home());
    }

    #[test]
    fn every_extreme_has_valid_plans_and_an_address() {
        for bits in 0..32 {
            let is_set = |bit: usize| bits >> bit & 1 == 1;
            let values =
                [0, 1, 2, 3].map(|it| if is_set(it) { SLIDERS[it].max } else { SLIDERS[it].min });
            let settings = ExampleSettings { values, forwards_reads: is_set(4) };
            for plan in settings.plans().unwrap() {
                parse_plan(&plan_to_json(&plan)).unwrap();
            }
            let route = Route::Simulation(settings);
            assert_eq!(Route::parse(&route.to_string()), route);
        }
    }

    #[test]
    fn an_address_can_not_leave_the_limits() {
        let settings = ExampleSettings::from_query("clients=1000000&reads=x&distance=0");
        assert_eq!(settings.values, [48, 40, 2, 20]);
    }
}
