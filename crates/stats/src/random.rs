//! Seeded random streams that give the same numbers in native code and in WebAssembly, bit by bit.
//!
//! The generator is xoshiro256++ (Blackman and Vigna, ACM TOMS 47(4), 2021) from the `rand_xoshiro`
//! crate; its output is fixed by its specification. Logarithm, exponential and cosine come from the
//! `libm` crate, because the platforms' own functions differ in the last bit, and one different bit
//! can change the rest of a simulated run. `sqrt` and the four basic operations are exact on every
//! platform (IEEE 754).
//!
//! A stream is identified by seed, label and index. Different streams are independent, so drawing
//! more numbers from one stream does not change the numbers of any other.

use rand_xoshiro::Xoshiro256PlusPlus;
use rand_xoshiro::rand_core::{RngCore, SeedableRng};

/// One stream of random numbers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RandomStream {
    rng: Xoshiro256PlusPlus,
}

impl RandomStream {
    /// The stream for `seed` (the plan's), `label` (its purpose, such as `"keys"`) and `index` (of
    /// the client, node or pair). The same arguments always give the same stream, on every
    /// platform.
    pub fn new(seed: u64, label: &str, index: u64) -> Self {
        // The seed and the index are mixed in with SplitMix64's output function, and so are the
        // label's FNV-1a hash and its length. Two streams that differ in one of these have the same
        // state only if 64-bit hashes collide.
        let hash = fnv1a_hash(label.as_bytes());
        let mut state = splitmix64_mix(seed.wrapping_add(GOLDEN_GAMMA));
        state = splitmix64_mix(state ^ hash.wrapping_add(GOLDEN_GAMMA));
        state = splitmix64_mix(state ^ (label.len() as u64).wrapping_mul(GOLDEN_GAMMA));
        state = splitmix64_mix(state ^ index.wrapping_add(GOLDEN_GAMMA));
        let mut bytes = [0_u8; 32];
        for chunk in bytes.chunks_exact_mut(8) {
            state = state.wrapping_add(GOLDEN_GAMMA);
            chunk.copy_from_slice(&splitmix64_mix(state).to_le_bytes());
        }
        Self { rng: Xoshiro256PlusPlus::from_seed(bytes) }
    }

    /// The next 64 random bits.
    pub fn next_u64(&mut self) -> u64 {
        self.rng.next_u64()
    }

    /// A uniform integer in `0..upper_bound`, without bias; 0 if `upper_bound` is 0.
    ///
    /// Source: Lemire, "Fast Random Integer Generation in an Interval", ACM TOMACS 29(1), 2019.
    pub fn uniform_below(&mut self, upper_bound: u32) -> u32 {
        if upper_bound == 0 {
            return 0;
        }
        let mut product = u64::from(self.next_u32()) * u64::from(upper_bound);
        if (product as u32) < upper_bound {
            let threshold = upper_bound.wrapping_neg() % upper_bound;
            while (product as u32) < threshold {
                product = u64::from(self.next_u32()) * u64::from(upper_bound);
            }
        }
        (product >> 32) as u32
    }

    /// A uniform number in [0, 1) with 53 random bits.
    #[inline]
    pub fn uniform_unit(&mut self) -> f64 {
        (self.next_u64() >> 11) as f64 * (1.0 / 9_007_199_254_740_992.0)
    }

    /// True with probability `p`: never if `p <= 0` or NaN, always if `p >= 1`.
    pub fn bernoulli(&mut self, p: f64) -> bool {
        self.uniform_unit() < p
    }

    /// An exponentially distributed number with this mean, in the unit of the mean. It is at most
    /// about 36.7 times the mean. If the mean is not positive and finite, the result is 0.
    ///
    /// Source: inversion of the distribution function.
    pub fn exponential(&mut self, mean: f64) -> f64 {
        let u = self.uniform_unit();
        if mean.is_finite() && mean > 0.0 { -mean * libm::log(1.0 - u) } else { 0.0 }
    }

    /// A standard normal number (mean 0, standard deviation 1). Always uses two numbers of the
    /// stream.
    ///
    /// Source: Box and Muller, "A Note on the Generation of Random Normal Deviates", 1958; the
    /// cosine branch.
    pub fn standard_normal(&mut self) -> f64 {
        let radius = (-2.0 * libm::log(1.0 - self.uniform_unit())).sqrt();
        radius * libm::cos(core::f64::consts::TAU * self.uniform_unit())
    }

    /// A log-normal number with this median, in the unit of the median. `sigma` is the standard
    /// deviation of its natural logarithm. The mean is `median * exp(sigma^2 / 2)`.
    pub fn lognormal(&mut self, median: f64, sigma: f64) -> f64 {
        median * libm::exp(sigma * self.standard_normal())
    }

    /// Shuffles the items uniformly (Fisher-Yates, Durstenfeld's version). In slices longer than
    /// 2^32, items after that position keep their order.
    pub fn shuffle<T>(&mut self, items: &mut [T]) {
        let len = u32::try_from(items.len()).unwrap_or(u32::MAX);
        for last in (1..len).rev() {
            let other = self.uniform_below(last + 1);
            items.swap(last as usize, other as usize);
        }
    }

    fn next_u32(&mut self) -> u32 {
        (self.next_u64() >> 32) as u32
    }

    /// A Zipf-distributed integer in `0..count`: `n` has a probability in proportion to
    /// `1 / (n + 1)^exponent`. The exponent must be positive.
    ///
    /// Source: rejection sampling from the continuous envelope `min(1, x^-exponent)`; Devroye,
    /// "Non-Uniform Random Variate Generation", 1986, section II.3.
    pub fn zipf_below(&mut self, count: u32, exponent: f64) -> u32 {
        let last = f64::from(count.max(1));
        let power = 1.0 - exponent;
        let is_harmonic = power.abs() < 1e-9;
        let area = if is_harmonic {
            1.0 + libm::log(last)
        } else {
            (libm::pow(last, power) - exponent) / power
        };
        loop {
            let x = match self.uniform_unit() * area {
                part if part < 1.0 => return 0,
                part if is_harmonic => libm::exp(part - 1.0),
                part => libm::pow(part * power + exponent, 1.0 / power),
            };
            let rank = (x.floor() + 1.0).min(last);
            if self.uniform_unit() < libm::pow(x / rank, exponent) {
                return rank as u32 - 1;
            }
        }
    }

    /// YCSB's `ScrambledZipfianGenerator`: one of ten billion ranks with the exponent 0.99 (Gray et
    /// al., 1994), hashed onto `0..count` with FNV-1a.
    pub fn scrambled_zipf_below(&mut self, count: u32) -> u32 {
        const RANKS: f64 = 1e10;
        /// The sums of 1 / rank^0.99 over all ranks, and over the first two.
        const ZETA: f64 = 26.469_028_201_783_02;
        const ZETA_2: f64 = 1.503_477_775_028_359_4;
        let unit = self.uniform_unit();
        // With the exponent 0.99, 1 - exponent is 0.01, and its inverse is 100.
        let eta = (1.0 - libm::pow(2.0 / RANKS, 0.01)) / (1.0 - ZETA_2 / ZETA);
        let rank = match unit * ZETA {
            ..1.0 => 0,
            1.0..ZETA_2 => 1,
            _ => (RANKS * libm::pow(eta * unit - eta + 1.0, 100.0)) as u64,
        };
        let hash = fnv1a_hash(&rank.to_le_bytes());
        (hash.cast_signed().unsigned_abs() % u64::from(count.max(1))) as u32
    }
}

const GOLDEN_GAMMA: u64 = 0x9e37_79b9_7f4a_7c15;

/// SplitMix64's output function (Steele, Lea and Flood, OOPSLA 2014).
fn splitmix64_mix(mut z: u64) -> u64 {
    z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    z ^ (z >> 31)
}

fn fnv1a_hash(bytes: &[u8]) -> u64 {
    const OFFSET_BASIS: u64 = 0xcbf2_9ce4_8422_2325;
    const PRIME: u64 = 0x0000_0100_0000_01b3;
    bytes.iter().fold(OFFSET_BASIS, |hash, byte| (hash ^ u64::from(*byte)).wrapping_mul(PRIME))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stream_matches_golden_values() {
        // Changing these values changes the operations of every saved plan.
        let mut s = RandomStream::new(1, "keys", 0);
        let bits: Vec<u64> = (0..3).map(|_| s.next_u64()).collect();
        assert_eq!(bits, GOLDEN_BITS);
        let mut s = RandomStream::new(1, "keys", 0);
        let drawn =
            [s.uniform_unit(), s.exponential(10.0), s.standard_normal(), s.lognormal(5.0, 0.3)];
        assert_eq!(drawn.map(f64::to_bits), GOLDEN_DRAWS);
    }

    #[test]
    fn long_sequence_matches_wasm_build() {
        // Hash of 800,000 numbers. A wasm32 build in Node.js 20 and an x86-64 build gave the same
        // one.
        let mut s = RandomStream::new(1, "native=wasm", 3);
        let mut hash = 0_u64;
        for _ in 0..200_000 {
            for v in
                [s.exponential(3.0), s.standard_normal(), s.lognormal(5.0, 0.4), s.uniform_unit()]
            {
                hash = hash.rotate_left(7) ^ v.to_bits().wrapping_mul(GOLDEN_GAMMA);
            }
        }
        assert_eq!(hash, 11_899_762_270_002_114_697);
    }

    #[test]
    fn different_names_are_different_streams() {
        let first = |seed, label, index| RandomStream::new(seed, label, index).next_u64();
        let names = [
            first(1, "a", 0),
            first(2, "a", 0),
            first(1, "b", 0),
            first(1, "a", 1),
            first(1, "", 0),
        ];
        for (i, a) in names.iter().enumerate() {
            assert!(names[..i].iter().all(|b| a != b), "{names:?}");
        }
    }

    #[test]
    fn uniform_below_is_unbiased_and_in_range() {
        let mut s = RandomStream::new(7, "below", 0);
        let mut counts = [0_u32; 6];
        for _ in 0..60_000 {
            counts[s.uniform_below(6) as usize] += 1;
        }
        let chi2: f64 = counts.iter().map(|&c| (f64::from(c) - 10_000.0).powi(2) / 10_000.0).sum();
        assert!(chi2 < 20.5, "chi2 {chi2} of 5 degrees: {counts:?}"); // 99.9 % point
        assert_eq!((s.uniform_below(0), s.uniform_below(1)), (0, 0));
        // The range for which a plain remainder has the largest bias: it returns the lower half of
        // the range in 2/3 of the draws.
        let n = 0xaaaa_aaab;
        let low = (0..30_000).filter(|_| s.uniform_below(n) < n / 2).count();
        assert!((14_400..15_600).contains(&low), "{low}");
    }

    #[test]
    fn sample_moments_match_the_distributions() {
        let mut s = RandomStream::new(3, "moments", 0);
        let n = 200_000;
        let mean = |v: &[f64]| v.iter().sum::<f64>() / v.len() as f64;
        let exp: Vec<f64> = (0..n).map(|_| s.exponential(4.0)).collect();
        assert!((mean(&exp) - 4.0).abs() < 0.05);
        let normal: Vec<f64> = (0..n).map(|_| s.standard_normal()).collect();
        let squares: Vec<f64> = normal.iter().map(|z| z * z).collect();
        assert!(mean(&normal).abs() < 0.01 && (mean(&squares) - 1.0).abs() < 0.02);
        let ln: Vec<f64> = (0..n).map(|_| s.lognormal(10.0, 0.5)).collect();
        assert!((mean(&ln) - 10.0 * libm::exp(0.125)).abs() < 0.06);
        assert!(
            exp.iter().all(|&v| v >= 0.0)
                && (0..1000).all(|_| (0.0..1.0).contains(&s.uniform_unit()))
        );
        assert!((s.exponential(f64::NAN), s.exponential(-1.0)) == (0.0, 0.0));
    }

    #[test]
    fn shuffle_keeps_the_items_and_reaches_every_order() {
        let mut s = RandomStream::new(5, "shuffle", 0);
        let mut seen = std::collections::BTreeMap::new();
        for _ in 0..6000 {
            let mut v = [1, 2, 3];
            s.shuffle(&mut v);
            *seen.entry(v).or_insert(0) += 1;
        }
        assert_eq!(seen.len(), 6);
        assert!(seen.values().all(|&c| (850..1150).contains(&c)), "{seen:?}");
        s.shuffle::<u8>(&mut []);
    }

    const GOLDEN_BITS: [u64; 3] = [6716449535318756915, 9370584088566849858, 16510987802492409791];
    const GOLDEN_DRAWS: [u64; 4] =
        [4600230652667240642, 4619671313635826680, 13833858616281656567, 4614286755568003974];

    #[test]
    fn zipf_frequencies_fit_the_distribution() {
        for exponent in [0.5, 0.99, 1.0, 2.0] {
            let mut stream = RandomStream::new(1, "zipf", 0);
            let mut counts = [0.0; 20];
            (0..100_000).for_each(|_| counts[stream.zipf_below(20, exponent) as usize] += 1.0);
            let weights: Vec<f64> = (1..=20).map(|rank| f64::from(rank).powf(-exponent)).collect();
            let scale = 100_000.0 / weights.iter().sum::<f64>();
            let terms = counts
                .iter()
                .zip(&weights)
                .map(|(count, weight)| (count - weight * scale).powi(2) / (weight * scale));
            // The 99.9th percentile of chi-squared with 19 degrees of freedom.
            assert!(terms.sum::<f64>() < 43.8, "{exponent}: {counts:?}");
            assert_eq!(stream.zipf_below(1, exponent), 0);
        }
    }

    #[test]
    fn scrambled_keys_are_as_hot_as_those_of_ycsb() {
        let mut stream = RandomStream::new(1, "key", 0);
        let mut counts = [0_u32; 1000];
        (0..1_000_000).for_each(|_| counts[stream.scrambled_zipf_below(1000) as usize] += 1);
        // YCSB hashes rank 0 to 6284781860667377211.
        assert!((37_000..40_000).contains(&counts[211]));
        counts.sort_unstable();
        assert!((280_000..300_000).contains(&counts[900..].iter().sum::<u32>()));
    }
}
