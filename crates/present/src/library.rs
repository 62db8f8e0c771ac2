//! The library's card of a run: what the list shows without opening the run.

use serde::{Deserialize, Serialize};

use fwit_model::plan::wire::PlanFile;
use fwit_report::experiment::view::ExperimentView;
use fwit_report::run::intervals::{Spread, rank_place, setting_key};
use fwit_report::run::view::{Ended, RunView, Shown, shown};
use fwit_run::labels::Labels;
use fwit_run::moment::rfc3339;

/// Version of the card's format. Cards of other versions are created again from their runs.
pub const CARD_VERSION: u32 = 7;

/// The kind of file that a card describes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CardKind {
    #[default]
    Run,
    Experiment,
}

/// The entry of a run in the list of runs.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Card {
    /// A run or an experiment.
    #[serde(default)]
    pub kind: CardKind,
    /// An experiment's variants, and its number of valid pairs.
    #[serde(default)]
    pub about: String,
    /// The first sentence of its result.
    #[serde(default)]
    pub answer: String,
    /// [`CARD_VERSION`] when it was written.
    pub version: u32,
    /// The run's ID.
    pub id: String,
    /// Its name, which the user may change.
    pub name: String,
    /// RFC 3339, UTC.
    pub started_at: String,
    /// How it ended.
    pub ended: Ended,
    /// Length of the measured window, s.
    pub measured_s: f64,
    /// Number of the plan's clients.
    #[serde(rename = "entities")]
    pub clients: u32,
    /// Number of the plan's nodes.
    pub nodes: u32,
    /// Whether leader stickiness was on.
    pub sticky: bool,
    /// Whether the run was simulated: no requests were sent.
    pub simulated: bool,
    /// Answers per second.
    pub rate_per_s: f64,
    /// Service time of all operations: p50, µs.
    pub p50_us: Option<u64>,
    /// Service time of all operations: p95, µs.
    #[serde(default)]
    pub p95_us: Option<u64>,
    /// Service time of all operations: p99, µs.
    pub p99_us: Option<u64>,
    /// 95 % intervals of the rate and of p50, p95, p99, from the noise within the run; `None` if
    /// not available.
    #[serde(default)]
    pub intervals: [Option<[f64; 2]>; 4],
    /// Failed requests.
    pub errors: u64,
    /// The share of failed requests.
    pub error_share: f64,
    /// Number of warnings about the measurement and the cluster.
    pub doubts: u32,
    /// Size of the run file, bytes.
    pub bytes: u64,
    /// The tool that the file was imported from; empty for fwit's own runs.
    #[serde(default)]
    pub tool: String,
    /// A key that is equal for runs with the same setting (`run::intervals::setting_key`).
    pub setting: u64,
    /// The run's plan as JSON text, to show how it differs from others. Empty for an experiment.
    #[serde(default)]
    pub plan: String,
    /// RFC 3339, UTC: when the run is deleted automatically, because it was recovered and the user
    /// has not kept it. Empty if it is not deleted.
    #[serde(default)]
    pub until: String,
    /// The user's tags and note.
    #[serde(default)]
    pub labels: Labels,
    /// Other texts for the search: the plan's name and protocol, and the names and addresses of its
    /// nodes.
    #[serde(default)]
    pub words: String,
}

impl Card {
    /// The card of a run. `bytes`: size of its file.
    pub fn of(view: &RunView, bytes: u64) -> Card {
        let cluster = &view.total.cluster;
        let at = |i: usize, p: f64| {
            let enough = shown(p, cluster.samples()) != Shown::Hidden && cluster.has(i);
            enough.then(|| cluster.at_us[i])
        };
        let problems = view.checks.iter().filter(|check| check.is_problem()).count();
        let card = Card {
            kind: CardKind::Run,
            about: String::new(),
            answer: crate::document::run::headline(view),
            version: CARD_VERSION,
            id: view.id.clone(),
            name: view.name.clone(),
            started_at: view.started_at.clone(),
            ended: view.ended,
            measured_s: view.window.measured_s,
            clients: view.concurrency.clients,
            nodes: u32::try_from(view.nodes.len()).unwrap_or(u32::MAX),
            sticky: view.is_sticky(),
            simulated: view.is_simulated(),
            rate_per_s: view.total.rate_per_s,
            p50_us: at(0, 0.5),
            p95_us: at(2, 0.95),
            p99_us: at(3, 0.99),
            intervals: intervals(view),
            errors: view.total.errors(),
            error_share: view.total.error_share(),
            doubts: u32::try_from(view.health.signs.len() + view.headlines.len().max(problems))
                .unwrap_or(u32::MAX),
            bytes,
            tool: view.source.as_ref().map(|s| s.tool.clone()).unwrap_or_default(),
            setting: setting_key(&view.plan),
            plan: fwit_model::json::write(&view.plan.with_defaults()),
            until: String::new(),
            labels: view.labels.clone(),
            words: words_of(&view.plan),
        };
        match view.capacity.as_ref().and_then(crate::capacity::step_at) {
            Some(step) => Card {
                rate_per_s: step.answers_per_s,
                p50_us: Some(step.p50_us),
                p95_us: None,
                p99_us: Some(step.p99_us),
                intervals: [None; 4],
                ..card
            },
            None => card,
        }
    }

    /// The card of an experiment. `bytes`: size of its file. The figures are those of the first
    /// variant.
    pub fn of_experiment(view: &ExperimentView, bytes: u64) -> Card {
        let variants: Vec<&str> = view.variants.iter().map(|a| a.name.as_str()).collect();
        let about = format!(
            "{}: {} of {} pairs count. Numbers: {}",
            variants.join(" / "),
            view.pairs_used,
            view.pairs,
            variants.first().unwrap_or(&"none")
        );
        let first =
            view.variants.first().and_then(|a| a.run.as_ref()).map(|run| Card::of(run, bytes));
        let card = Card {
            kind: CardKind::Experiment,
            about,
            answer: view
                .comparisons
                .first()
                .map(|c| crate::experiment::answer(view, c))
                .unwrap_or_default()
                .into(),
            version: CARD_VERSION,
            id: view.id.clone(),
            name: view.name.clone(),
            started_at: view.started_at.clone(),
            ended: view.ended.unwrap_or(Ended::Stopped),
            measured_s: 0.0,
            clients: 0,
            nodes: 0,
            sticky: false,
            simulated: view.is_simulated(),
            rate_per_s: 0.0,
            p50_us: None,
            p95_us: None,
            p99_us: None,
            intervals: [None; 4],
            errors: 0,
            error_share: 0.0,
            doubts: 0,
            setting: 0,
            plan: String::new(),
            tool: String::new(),
            bytes,
            until: String::new(),
            labels: view.labels.clone(),
            words: words_of(&view.plan),
        };
        match first {
            Some(first) => Card {
                measured_s: first.measured_s,
                clients: first.clients,
                nodes: first.nodes,
                sticky: first.sticky,
                rate_per_s: first.rate_per_s,
                p50_us: first.p50_us,
                p95_us: first.p95_us,
                p99_us: first.p99_us,
                intervals: first.intervals,
                errors: first.errors,
                error_share: first.error_share,
                ..card
            },
            None => card,
        }
    }

    /// The card as it is stored.
    pub fn to_json(&self) -> String {
        fwit_model::json::write(self)
    }

    /// Reads a stored card. `None` if it is damaged, or has another version.
    pub fn read(json: &str) -> Option<Card> {
        fwit_model::json::read::<Card>(json.as_bytes())
            .ok()
            .filter(|card| card.version == CARD_VERSION)
    }
}

/// The intervals of a card's figures.
fn intervals(view: &RunView) -> [Option<[f64; 2]>; 4] {
    let Some(spread) = &view.spread else { return [None; 4] };
    let at = |p: f64| rank_place(p).and_then(|place| spread.at.get(place).copied().flatten());
    let ends = |interval: Option<Spread>| interval.map(|interval| [interval.low, interval.high]);
    [ends(spread.rate), ends(at(0.5)), ends(at(0.95)), ends(at(0.99))]
}

/// When a run will be deleted, from a stored card of any version.
pub fn until_of(json: &str) -> String {
    #[derive(Deserialize)]
    struct Until {
        #[serde(default)]
        until: String,
    }
    fwit_model::json::read_file::<Until>(json.as_bytes()).map(|c| c.until).unwrap_or_default()
}

/// A plan's texts for the search.
fn words_of(plan: &PlanFile) -> String {
    let mut words = vec![plan.name.as_str(), &plan.cluster.protocol];
    words.extend(plan.cluster.nodes.iter().flat_map(|node| [node.name.as_str(), &node.url]));
    words.retain(|word| !word.is_empty());
    words.join("\n")
}

/// IDs of recovered runs that were not kept, and have expired at `now` (RFC 3339, UTC).
pub fn expired(cards: &[Card], now: &str) -> Vec<String> {
    let over = |c: &&Card| !c.until.is_empty() && c.until.as_str() <= now;
    cards.iter().filter(over).map(|c| c.id.clone()).collect()
}

/// The recovered run that is deleted first if there is no space left.
pub fn first_to_go(cards: &[Card]) -> Option<&Card> {
    let recovered = cards.iter().filter(|c| !c.until.is_empty());
    recovered.min_by(|a, b| (&a.until, &a.id).cmp(&(&b.until, &b.id)))
}

/// Sorts by start, newest first. Runs with the same start are sorted by ID, so that the order is
/// stable.
pub fn sort(cards: &mut [Card]) {
    cards.sort_by(|a, b| b.started_at.cmp(&a.started_at).then_with(|| a.id.cmp(&b.id)));
}

/// The ID of the run with this setting that started closest to `at`, except those in `but`.
/// Completed runs are preferred.
pub fn nearest(cards: &[Card], setting: u64, but: &[&str], at: &str) -> Option<String> {
    let matching = || {
        cards
            .iter()
            .filter(|c| c.setting == setting && setting != 0 && !but.contains(&c.id.as_str()))
    };
    let at = rfc3339(at).unwrap_or_default();
    let apart = |c: &Card| rfc3339(&c.started_at).map_or(u64::MAX, |started| started.abs_diff(at));
    matching().min_by_key(|c| (c.ended != Ended::Completed, apart(c))).map(|c| c.id.clone())
}

/// The name of a run's file: letters, digits and dashes from its name, followed by its ID.
pub fn file_name(name: &str, id: &str) -> String {
    let mut slug = String::new();
    for c in name.chars().take(80) {
        if c.is_alphanumeric() {
            slug.push(c.to_ascii_lowercase());
        } else if !slug.ends_with('-') && !slug.is_empty() {
            slug.push('-');
        }
    }
    let slug = slug.trim_end_matches('-');
    if slug.is_empty() { format!("{id}.fwit.json") } else { format!("{slug}-{id}.fwit.json") }
}

#[cfg(test)]
mod tests {
    use super::*;
    use fwit_report::run::sample::sample;

    #[test]
    fn cards_survive_the_store() {
        let card = Card::of(&sample("a", 1.0), 12);
        assert_eq!(Card::read(&card.to_json()), Some(card.clone()));
        assert_eq!(Card::read(&Card { version: 0, ..card }.to_json()), None);
        assert_eq!(Card::read("{"), None);
    }

    #[test]
    fn recovered_runs_go_by_their_time_and_the_first_first() {
        let card =
            |id: &str, until: &str| Card { until: until.into(), ..Card::of(&sample(id, 1.0), 12) };
        let cards = [
            card("kept", ""),
            card("later", "2026-12-30T00:00:00Z"),
            card("over", "2026-12-01T00:00:00Z"),
        ];
        assert_eq!(expired(&cards, "2026-12-02T00:00:00Z"), ["over"]);
        assert_eq!(expired(&cards, "2026-11-02T00:00:00Z"), Vec::<String>::new());
        assert_eq!(first_to_go(&cards).unwrap().id, "over");
        assert!(first_to_go(&cards[..1]).is_none());
        assert_eq!(Card::read(&cards[1].to_json()).unwrap().until, cards[1].until);
    }

    #[test]
    fn percentiles_of_few_samples_are_not_on_the_card() {
        let mut view = sample("a", 1.0);
        view.total.cluster.count = 10;
        let card = Card::of(&view, 0);
        assert!(card.p50_us.is_some() && card.p99_us.is_none());
    }

    #[test]
    fn the_newest_run_comes_first() {
        let card =
            |id: &str, at: &str| Card { started_at: at.into(), ..Card::of(&sample(id, 1.0), 0) };
        let mut cards =
            vec![card("b", "2026-01-01"), card("a", "2026-01-01"), card("c", "2026-01-02")];
        sort(&mut cards);
        assert_eq!(cards.into_iter().map(|c| c.id).collect::<Vec<_>>(), ["c", "a", "b"]);
    }

    #[test]
    fn file_names_hold_no_strange_characters() {
        assert_eq!(file_name("50 clients, sticky!", "r-1"), "50-clients-sticky-r-1.fwit.json");
        assert_eq!(file_name("../..", "r"), "r.fwit.json");
    }

    #[test]
    fn a_capacity_search_is_listed_with_its_numbers_at_capacity() {
        use fwit_run::capacity::{Capacity, CapacityStep};
        let step =
            |rate_per_s, p99_us| CapacityStep { rate_per_s, p99_us, ..CapacityStep::default() };
        let steps = vec![step(95.0, 7), step(200.0, 900)];
        let mut run = sample("r", 1.0);
        run.capacity = Some(Capacity { per_s: 100.0, steps, ..Capacity::default() });
        assert_eq!(Card::of(&run, 1).p99_us, Some(7));
    }
}
