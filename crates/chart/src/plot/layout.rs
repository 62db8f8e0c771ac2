//! The axes of a plot, and the room that they leave for its layers.

use crate::axis::{self, ChartAxis, PlotMargins, RIGHT_MARGIN_PX};
use crate::scale::{AxisScale, PlotFrame, ScaleKind};
use crate::scene::{ChartSize, MeasureText, Rect, SceneItem};
use crate::y_domain::ValueExtent;

/// What the height of a plot is used for.
pub(crate) enum Layout {
    Values {
        y_axis: ChartAxis,
        y_domain: YDomain,
    },
    /// Row `i` is between `i` and `i + 1`, from the top. In a chart that is narrower than this, the
    /// names are above the rows.
    Rows {
        names: Vec<String>,
        min_width_for_names_beside_px: f64,
    },
    /// The layers share the height, and each draws its own y axis.
    Lanes,
    /// There is no x axis either, and so no cursor and no zoom.
    Diagram,
}

#[derive(Clone, Copy)]
pub(crate) enum YDomain {
    Fixed([f64; 2]),
    /// It has the visible values, and those of `always_shown`.
    Fitted {
        always_shown: Option<[f64; 2]>,
        from_zero: bool,
    },
}

/// The room in which the axes are laid out.
pub(super) struct Space<'a> {
    pub size: ChartSize,
    pub margins: PlotMargins,
    pub x_axis: &'a ChartAxis,
    pub x_domain: [f64; 2],
    pub measure: MeasureText<'a>,
}

impl Layout {
    /// The frame, and the items of the axes. `include_values` adds those of the visible layers.
    pub(super) fn draw_axes(
        &self,
        Space { size, margins, x_axis, x_domain, measure }: Space,
        include_values: &dyn Fn(&mut ValueExtent),
    ) -> (PlotFrame, Vec<SceneItem>) {
        let frame_of = |plot: Rect| PlotFrame {
            plot,
            x: AxisScale::new(x_axis.kind, x_domain, [plot.x, plot.right()]),
            y: AxisScale::new(ScaleKind::Linear, [0.0, 1.0], [plot.bottom(), plot.y]),
        };
        match self {
            Layout::Values { y_axis, y_domain } => {
                let y_domain = match *y_domain {
                    YDomain::Fixed(domain) => domain,
                    YDomain::Fitted { always_shown, from_zero } => {
                        let mut extent = ValueExtent::new(y_axis, always_shown);
                        include_values(&mut extent);
                        extent
                            .to_domain(from_zero, axis::plot_height(size, x_axis, y_axis, margins))
                    }
                };
                axis::layout_xy_axes(size, x_axis, x_domain, y_axis, y_domain, margins, measure)
            }
            Layout::Rows { names, min_width_for_names_beside_px } => {
                let names = Vec::from_iter(names.iter().map(String::as_str));
                let may_be_beside = size.width >= *min_width_for_names_beside_px;
                axis::layout_rows(size, x_axis, x_domain, &names, may_be_beside, measure)
            }
            Layout::Lanes => {
                let width = size.width - margins.min_left - RIGHT_MARGIN_PX;
                let height = size.height - margins.track - x_axis.bottom_margin_px();
                let frame = frame_of(Rect::new(margins.min_left.ceil(), 0.0, width, height));
                let mut items = Vec::new();
                axis::draw_x_axis(&frame, x_axis, size, margins.track, measure, &mut items);
                (frame, items)
            }
            Layout::Diagram => (frame_of(Rect::default()), Vec::new()),
        }
    }
}
