//! A user stores and imports runs, and hands them to other people and tools.

pub mod import;
mod k6;
mod library;
mod link;
mod python;
mod report;
mod storage;
mod tabs;
mod test_ids;
