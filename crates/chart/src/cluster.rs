//! A picture of a cluster. Each node is a column: the latency of its reads, a marker for each of its
//! clients, a block for each request in progress, and its share of the requests.

mod columns;
mod drawing;
mod layout;
mod text;

use self::drawing::Drawing;
use self::layout::Layout;
use crate::color::ColorName;
use crate::number::AxisQuantity;
use crate::plot::{Canvas, Layer, Plot};
use crate::scene::{ChartSize, MarkerShape, Rect};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum NodeRole {
    Leader,
    FormerLeader,
    Follower,
    #[default]
    Unknown,
}

impl NodeRole {
    fn label(self) -> &'static str {
        match self {
            NodeRole::Leader => "leader",
            NodeRole::FormerLeader => "ex-leader",
            NodeRole::Follower => "follower",
            NodeRole::Unknown => "",
        }
    }
}

/// The reads that were sent to a node first.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub enum NodeReads {
    /// The run has no reads, or its file does not have them by node.
    #[default]
    Unknown,
    /// For a median.
    TooFew,
    /// Only other nodes got reads.
    None,
    MedianUs(f64),
}

/// `None` stands for a figure that was not measured.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ClusterNode {
    pub name: String,
    pub role: NodeRole,
    /// Such as `no response`. Empty for a healthy node.
    pub problem: String,
    pub clients: Option<u32>,
    pub reads: NodeReads,
    pub in_progress: Option<f64>,
    /// Of the successful requests that ended at any node, 0 to 1.
    pub share: f64,
    /// The requests that it has redirected, per second.
    pub redirects_per_s: f64,
    pub forwards: bool,
}

/// The two lines above a picture that stands beside others.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ClusterHeading {
    pub name: String,
    /// Follows the name.
    pub note: String,
    pub is_note_bad: bool,
    pub caption: String,
}

/// Pictures beside each other have the same scale.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClusterScale {
    clients_per_marker: u32,
    requests_per_block: u32,
    /// Of the highest pile.
    blocks: u32,
}

impl ClusterScale {
    const MAX_MARKERS: u32 = 40;
    const MAX_BLOCKS: u32 = 12;

    /// `pictures` has the nodes of each picture.
    pub fn fitting<'a>(pictures: impl Iterator<Item = &'a [ClusterNode]> + Clone) -> ClusterScale {
        let clients_of = |nodes: &[ClusterNode]| {
            nodes.iter().filter_map(|node| node.clients).map(f64::from).sum::<f64>()
        };
        // Followers may be folded into one pile.
        let highest_pile = |nodes: &[ClusterNode]| {
            let sum_of = |leads: bool| {
                let own = nodes.iter().filter(|node| (node.role == NodeRole::Leader) == leads);
                own.filter_map(|node| node.in_progress).sum::<f64>()
            };
            sum_of(true).max(sum_of(false))
        };
        let clients = pictures.clone().map(clients_of).fold(0.0, f64::max);
        let requests = pictures.map(highest_pile).fold(0.0, f64::max);
        let requests_per_block = round_unit(requests / f64::from(Self::MAX_BLOCKS));
        ClusterScale {
            clients_per_marker: round_unit(clients / f64::from(Self::MAX_MARKERS)),
            requests_per_block,
            blocks: ((requests / f64::from(requests_per_block)).ceil() as u32)
                .min(Self::MAX_BLOCKS),
        }
    }

    fn markers_for(self, clients: u32) -> u32 {
        clients.div_ceil(self.clients_per_marker).min(Self::MAX_MARKERS)
    }

    /// A node that is not idle has at least one.
    fn blocks_for(self, requests: f64) -> u32 {
        const IDLE_REQUESTS: f64 = 0.05;
        let blocks = (requests / f64::from(self.requests_per_block)).round() as u32;
        blocks.clamp(u32::from(requests >= IDLE_REQUESTS), Self::MAX_BLOCKS)
    }

    /// Empty if each marker is a client, and each block a request.
    fn describe(self) -> String {
        let units = [
            (self.clients_per_marker, "A dot is", "clients."),
            (self.requests_per_block, "A block is", "requests."),
        ];
        let larger = units.iter().filter(|(count, ..)| *count > 1);
        Vec::from_iter(larger.map(|(count, start, end)| format!("{start} {count} {end}"))).join(" ")
    }
}

/// The smallest of 1, 2, 5, 10, 20, 25, 50, 100 and so on that is at least `minimum`.
fn round_unit(minimum: f64) -> u32 {
    let decades = (1..9).map(|exponent| 10_u32.pow(exponent));
    let larger = decades.flat_map(|decade| [decade, 2 * decade, 5 * decade / 2, 5 * decade]);
    let mut units = [1, 2, 5].into_iter().chain(larger);
    units.find(|unit| f64::from(*unit) >= minimum).unwrap_or(u32::MAX)
}

#[derive(Clone, Debug)]
pub struct ClusterChart {
    pub title: String,
    pub heading: Option<ClusterHeading>,
    pub color: ColorName,
    pub marker: MarkerShape,
    pub nodes: Vec<ClusterNode>,
    /// The index of the node that is drawn in the middle, whoever leads now.
    pub first_leader: Option<usize>,
    /// What the solid arrows stand for, such as `writes redirected`.
    pub redirect_label: String,
    /// What the dashed arrows stand for. The shares then are of the requests that nodes received.
    pub forward_label: String,
    /// Takes the place of the arrows, such as `no leader for 2 s`.
    pub alert: String,
    pub scale: ClusterScale,
    /// Whether the requests in progress are a count, and not a mean.
    pub is_live: bool,
    /// Whether each node has room for a button.
    pub has_buttons: bool,
    /// Gets microseconds, and writes no unit.
    pub format_ms: fn(f64) -> String,
}

impl ClusterChart {
    /// CSS pixels. It is the same at any width.
    pub fn height(&self) -> f64 {
        layout::height_of(self)
    }

    pub fn hide_clients(&mut self) {
        self.nodes.iter_mut().for_each(|node| node.clients = None);
        self.scale.clients_per_marker = 1;
    }

    /// The index of each node that has a column of its own at this width, with its button's place.
    pub fn button_places(&self, width: f64) -> Vec<(usize, Rect)> {
        let layout = Layout::new(self, ChartSize::new(width, self.height()));
        let columns = layout.columns.iter().enumerate();
        let place = |(position, column): (usize, &columns::Column)| {
            Some((column.only_member()?, layout.button_at(position)))
        };
        columns.filter_map(place).collect()
    }

    fn format_in_progress(&self, requests: f64) -> String {
        if self.is_live || requests >= 99.5 {
            format!("{requests:.0}")
        } else {
            format!("{requests:.1}")
        }
    }

    /// Follows a share.
    fn share_label(&self) -> &'static str {
        if self.forward_label.is_empty() { "of requests" } else { "received" }
    }

    fn describe_reads(&self, reads: NodeReads) -> String {
        match reads {
            NodeReads::Unknown => String::new(),
            NodeReads::None => "no reads".into(),
            NodeReads::TooFew => "too few reads".into(),
            NodeReads::MedianUs(us) => format!("reads in {} ms", (self.format_ms)(us)),
        }
    }

    fn describe_node(&self, node: &ClusterNode) -> String {
        let mean = if self.is_live { "" } else { " on average" };
        let in_progress =
            node.in_progress.map(|it| format!("{} in progress{mean}", self.format_in_progress(it)));
        let redirects = (node.redirects_per_s > 0.0)
            .then(|| format!("{} at {}", self.redirect_label, format_rate(node.redirects_per_s)));
        let facts = [
            node.role.label().into(),
            node.problem.clone(),
            node.clients.map(format_clients).unwrap_or_default(),
            self.describe_reads(node.reads),
            in_progress.unwrap_or_default(),
            format!("{} {}", format_share(node.share), self.share_label()),
            redirects.unwrap_or_default(),
            if node.forwards { self.forward_label.clone() } else { String::new() },
        ];
        let facts = Vec::from_iter(facts.into_iter().filter(|fact| !fact.is_empty()));
        format!("{}: {}.", node.name, facts.join(", "))
    }
}

fn format_clients(count: u32) -> String {
    if count == 1 { "1 client".into() } else { format!("{count} clients") }
}

fn format_share(share: f64) -> String {
    let decimals = usize::from(share > 0.0 && share < 0.0995);
    format!("{:.decimals$}\u{202f}%", 100.0 * share)
}

fn format_rate(per_s: f64) -> String {
    AxisQuantity::PerSecond.format_value(per_s)
}

impl From<ClusterChart> for Plot {
    fn from(chart: ClusterChart) -> Plot {
        const COLUMN_WIDTH_PX: f64 = 116.0;
        let row = |node: &ClusterNode| {
            let reads = match node.reads {
                NodeReads::MedianUs(us) => (chart.format_ms)(us),
                NodeReads::Unknown | NodeReads::TooFew | NodeReads::None => String::new(),
            };
            vec![
                node.name.clone(),
                node.role.label().into(),
                node.clients.map(|count| count.to_string()).unwrap_or_default(),
                reads,
                node.in_progress.map(|it| chart.format_in_progress(it)).unwrap_or_default(),
                format_share(node.share),
            ]
        };
        let headers = ["node", "role", "clients", "reads p50, ms", "in progress", "share"];
        let mut plot = Plot::diagram(&chart.title, &headers, chart.nodes.iter().map(row).collect());
        let note = chart.heading.as_ref().map_or("", |heading| &heading.note);
        let start = [&chart.title, note, &chart.alert].into_iter().filter(|it| !it.is_empty());
        plot.introduction = Vec::from_iter(start).join(", ") + ".";
        plot.size_limits.max_height = Some(chart.height());
        plot.size_limits.static_width = Some(COLUMN_WIDTH_PX * chart.nodes.len().max(3) as f64);
        plot.with_layers([chart])
    }
}

impl Layer for ClusterChart {
    fn describe(&self) -> String {
        let caption = self.heading.iter().map(|heading| heading.caption.clone());
        let sentences = caption.chain(self.nodes.iter().map(|node| self.describe_node(node)));
        Vec::from_iter(sentences.filter(|sentence| !sentence.is_empty())).join(" ")
    }

    fn draw(&self, canvas: &mut Canvas) {
        canvas.margins.extend(Drawing::new(self, canvas.size, canvas.measure).finish().items);
    }
}

#[cfg(test)]
mod tests;
