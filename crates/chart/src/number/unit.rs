//! Chooses the unit in which a value has at most three digits before the point.

/// A multiple of a quantity's base unit.
#[derive(Clone, Copy)]
pub(super) struct ScaledUnit {
    /// Its size in base units.
    pub divisor: f64,
    pub symbol: &'static str,
}

impl ScaledUnit {
    pub fn for_latency(micros: f64) -> Self {
        match micros.abs() {
            ..1e3 => Self { divisor: 1.0, symbol: "µs" },
            1e3..1e6 => Self { divisor: 1e3, symbol: "ms" },
            _ => Self { divisor: 1e6, symbol: "s" },
        }
    }

    /// The symbol is only an SI prefix, and empty for small values.
    pub fn for_count(value: f64) -> Self {
        match value.abs() {
            ..1e3 => Self { divisor: 1.0, symbol: "" },
            1e3..1e6 => Self { divisor: 1e3, symbol: "k" },
            1e6..1e9 => Self { divisor: 1e6, symbol: "M" },
            _ => Self { divisor: 1e9, symbol: "G" },
        }
    }
}
