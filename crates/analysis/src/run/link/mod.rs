//! Encodes a run as part of a URL, with the data that its views need, in at most [`MAX_LINK_CHARS`]
//! characters. The tables' percentiles are exact; curves have fewer points.
//!
//! The format is `1.DATA.CHECK`: the version, the packed run, and a checksum that detects truncated
//! links. The view's state is another part of the URL (see `fwit_view_model`).
//!
//! Links are untrusted input, like files. Decoding one gives a run file that lists its missing
//! data. More tests are in tests/link.rs.

mod boundaries;
mod coarse_seconds;
mod columnar_json;
mod compact_histograms;
mod decode;
mod envelope;
mod error;
mod fit;
mod omissions;
mod options;
mod pack;
mod payload;
mod shared_view;
mod undisplayed;

pub use self::decode::decode_run_link;
pub use self::error::LinkError;
pub use self::fit::encode_run_link;
pub use self::omissions::lacks_exact_figures;
pub use self::options::{LinkOptions, MAX_COMPARISON_LINK_CHARS, MAX_LINK_CHARS};
