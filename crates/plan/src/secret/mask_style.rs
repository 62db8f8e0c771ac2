//! The texts that stand for secrets in results and links.

/// Stands for the whole value of a header.
pub const HEADER_MASK: &str = "left out";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum MaskStyle {
    /// The whole value of a header.
    Header,
    /// It is valid in a URL and in any body, so the plan stays valid.
    Field,
}

impl MaskStyle {
    fn separator(self) -> char {
        match self {
            MaskStyle::Header => ' ',
            MaskStyle::Field => '-',
        }
    }

    /// `left-out` for the first secret of a name, then `left-out-2` and so on.
    pub(super) fn mask(self, number: usize) -> String {
        let separator = self.separator();
        match number {
            1 => format!("left{separator}out"),
            _ => format!("left{separator}out{separator}{number}"),
        }
    }
}

/// Which secret of its name a mask stands for, from 1. `None` for any other text.
pub(super) fn number_of_mask(text: &str) -> Option<usize> {
    let number = text.rsplit([' ', '-']).next()?.parse().unwrap_or(1);
    let is_it = |style: MaskStyle| text.starts_with("left") && style.mask(number) == text;
    (is_it(MaskStyle::Header) || is_it(MaskStyle::Field)).then_some(number)
}

pub(super) fn is_mask(text: &str) -> bool {
    number_of_mask(text).is_some()
}
