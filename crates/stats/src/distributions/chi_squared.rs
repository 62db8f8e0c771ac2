//! The chi-squared distribution.
//!
//! Source: incomplete gamma, DLMF 8.7.1 and 8.9.2.

use libm::{exp, lgamma, log};

/// P(X > x) of the chi-squared distribution with `df` degrees of freedom.
pub fn chi2_upper_tail(x: f64, df: f64) -> f64 {
    if !(x >= 0.0 && df > 0.0) {
        return f64::NAN;
    }
    if x.is_infinite() {
        return 0.0;
    }
    let a = df / 2.0;
    let y = x / 2.0;
    if y == 0.0 {
        return 1.0;
    }
    let front = exp(a * log(y) - y - lgamma(a));
    if y < a + 1.0 {
        (1.0 - front * lower_gamma_series(a, y)).clamp(0.0, 1.0)
    } else {
        (front * upper_gamma_continued_fraction(a, y)).clamp(0.0, 1.0)
    }
}

/// The `p`-quantile of the chi-squared distribution.
pub fn chi2_quantile(p: f64, df: f64) -> f64 {
    let mut low = 0.0;
    let mut high = 10.0 * df + 10.0;
    for _ in 0..100 {
        let middle = f64::midpoint(low, high);
        if 1.0 - chi2_upper_tail(middle, df) < p { low = middle } else { high = middle }
    }
    f64::midpoint(low, high)
}

/// The lower incomplete gamma function divided by y^a exp(-y). It converges fast for y < a + 1.
fn lower_gamma_series(a: f64, y: f64) -> f64 {
    let mut term = 1.0 / a;
    let mut sum = 1.0 / a;
    let mut n = a;
    for _ in 0..100_000 {
        n += 1.0;
        term *= y / n;
        sum += term;
        if term < sum * 1e-16 {
            break;
        }
    }
    sum
}

/// The upper incomplete gamma function divided by y^a exp(-y), by Lentz's method. It converges fast
/// for y >= a + 1.
fn upper_gamma_continued_fraction(a: f64, y: f64) -> f64 {
    let mut b = y + 1.0 - a;
    let mut c = 1e300;
    let mut d = 1.0 / b;
    let mut h = d;
    for i in 1..100_000_u32 {
        let i = f64::from(i);
        let an = -i * (i - a);
        b += 2.0;
        d = 1.0 / (an * d + b);
        c = b + an / c;
        let step = d * c;
        h *= step;
        if (step - 1.0).abs() < 1e-15 {
            break;
        }
    }
    h
}
