//! What the reader has chosen in the Requests view, and its part of the URL.

/// The lower left and the upper right corner: s since the start of the run, and µs.
pub type Area = [[f64; 2]; 2];

#[derive(Clone, Debug, Default, PartialEq)]
pub struct RequestFilters {
    /// The name of an attribute. `None` for those that explain the slow requests.
    pub color_by: Option<String>,
    /// The name of the only group that is shown, and of the attribute that has made it.
    pub group: Option<(String, Option<String>)>,
    pub area: Option<Area>,
    /// An index into the run's sample.
    pub opened: Option<usize>,
    /// The chosen node during a time range. Only the sample can be filtered by both.
    pub node: Option<String>,
}

impl RequestFilters {
    pub const PARAMETERS: [&str; 6] = ["color", "group", "group-by", "area", "request", "dots-of"];

    /// `first` returns the first value of a parameter.
    pub(super) fn from_query(first: &dyn Fn(&str) -> Option<String>) -> RequestFilters {
        let parse_area = |text: String| {
            let numbers =
                text.split('_').map(|it| it.parse().ok().filter(|it: &f64| it.is_finite()));
            let [left, bottom, right, top] = numbers.collect::<Option<Vec<_>>>()?[..] else {
                return None;
            };
            Some([[left, bottom], [right, top]])
        };
        RequestFilters {
            color_by: first("color"),
            group: first("group").map(|name| (name, first("group-by"))),
            area: first("area").and_then(parse_area),
            opened: first("request").and_then(|text| text.parse().ok()),
            node: first("dots-of"),
        }
    }

    /// One for each of [`RequestFilters::PARAMETERS`].
    pub(super) fn to_query_values(&self) -> [Option<String>; 6] {
        let (group, group_by) = self.group.clone().unzip();
        let area = self
            .area
            .map(|[[left, bottom], [right, top]]| format!("{left}_{bottom}_{right}_{top}"));
        [
            self.color_by.clone(),
            group,
            group_by.flatten(),
            area,
            self.opened.map(|it| it.to_string()),
            self.node.clone(),
        ]
    }

    /// To whole milliseconds of the time and microseconds of the latency, which keeps the URL short.
    pub fn select_area(&mut self, area: Option<Area>) {
        self.area = area.map(|[[left, bottom], [right, top]]| {
            [[(left * 1e3).floor() / 1e3, bottom.floor()], [(right * 1e3).ceil() / 1e3, top.ceil()]]
        });
    }

    /// Shows only this group of the current colours, or all again.
    pub fn toggle_group(&mut self, name: String) {
        let group = (name, self.color_by.clone());
        self.group = (self.group.as_ref() != Some(&group)).then_some(group);
    }
}
