//! Draws integers from Zipf distributions, in which a few values are far more frequent than the
//! rest.

use super::{RandomStream, fnv1a_hash};

impl RandomStream {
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

#[cfg(test)]
mod tests {
    use super::*;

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
