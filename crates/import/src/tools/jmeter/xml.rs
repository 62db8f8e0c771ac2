//! Imports JMeter's results (JTL) as XML. Format:
//! <https://jmeter.apache.org/usermanual/listeners.html#xmlformat2.1>. Fixtures: `jmeter -n -t
//! plan.jmx -l FILE -Jjmeter.save.saveservice.output_format=xml`, version 2.13 (Debian).
//!
//! - Imported: the attributes t, ts, lb, rc, rm, tn, s and na of samples, their URL, and the
//!   message of the first failed assertion.
//! - Ignored: lt, ct, it and by, because an imported run does not store the phases of a request;
//!   headers and bodies, which may contain passwords.
//! - Timestamps and latency: as for CSV, see `jmeter.rs`.
//! - Nesting: the samples inside a transaction count as requests. A sample inside another sample (a
//!   redirect hop, an image of a page) is not counted, as in JMeter's own summary.
//! - Not in the file: the method, unless the label begins with it.

use quick_xml::events::{BytesStart, Event};
use quick_xml::{Reader, XmlVersion};

use super::run::{JmeterRun, JtlFileProfile, JtlFormat, runs_into_drafts, try_start_next_run};
use super::sample::JtlSample;
use super::transactions::has_transaction_marker;
use crate::draft::RunDraft;
use crate::error::{ImportError, convert_io_error};
use crate::input::{ImportInput, RecordLimitedReader, is_record_too_long, record_too_long_error};
use crate::quotation::{quote_line, truncate_name};
use crate::tools::{Importer, RecordLayout};

pub const XML_IMPORTER: Importer = Importer {
    tool: "JMeter",
    format: "XML",
    layout: RecordLayout::Whole,
    recognizes: is_jtl_xml,
    read: parse_jtl_xml,
};

fn is_jtl_xml(head: &[u8]) -> bool {
    let head = head.trim_ascii_start();
    head.starts_with(b"<") && head.windows(12).any(|w| w == b"<testResults")
}

fn sample_from_element(element: &BytesStart<'_>) -> JtlSample {
    let mut row = JtlSample::default();
    for attribute in element.attributes().with_checks(false).flatten() {
        let target = match attribute.key.as_ref() {
            "ts" => &mut row.started,
            "t" => &mut row.elapsed,
            "lb" => &mut row.label,
            "rc" => &mut row.code,
            "rm" => &mut row.message,
            "tn" => &mut row.thread,
            "s" => row.success.get_or_insert_default(),
            "na" => &mut row.active_threads,
            "dt" => &mut row.data_type,
            _ => continue,
        };
        *target = match attribute.normalized_value(XmlVersion::Implicit1_0) {
            Ok(text) => truncate_name(text.trim()).to_string(),
            Err(_) => truncate_name(&attribute.value).to_string(),
        };
    }
    row
}

fn is_sample_element(name: &str) -> bool {
    matches!(name, "httpSample" | "sample")
}

/// Samples that are nested deeper count as sub-samples.
const MAX_TRANSACTION_DEPTH: usize = 50;

/// A sample element whose end tag has not been read.
struct UnclosedSampleElement {
    row: JtlSample,
    number: u64,
    depth: usize,
    is_http: bool,
    /// Whether requests are inside: it is a transaction.
    has_requests: bool,
}

/// The reader's position in the XML: the current sample with the transactions around it, and the
/// depth.
#[derive(Default)]
struct XmlParserState {
    depth: usize,
    samples: Vec<UnclosedSampleElement>,
    /// Depth of the sub-sample that is being read. Only whether it is a redirect is used.
    sub_sample_depth: Option<usize>,
    text_field: Option<SampleTextField>,
}

#[derive(Clone, Copy)]
enum SampleTextField {
    Url,
    Failure,
}

fn parse_jtl_xml(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    const FORMAT_NAME: &str = "JMeter XML";
    let (bounded, budget) = RecordLimitedReader::new(input.reader_mut());
    let mut xml = Reader::from_reader(bounded);
    let mut buffer = Vec::new();
    let mut runs = vec![JmeterRun::new(JtlFormat::Xml)];
    let mut state = XmlParserState::default();
    let mut samples = 0_u64;
    let problem = loop {
        buffer.clear();
        budget.reset();
        match xml.read_event_into(&mut buffer) {
            Ok(Event::Eof) => break (state.depth > 0).then(|| "it ends in an element".to_string()),
            Ok(Event::Start(e)) => {
                if state.depth == 0 && samples > 0 && e.name().as_ref() == "testResults" {
                    if !try_start_next_run(&mut runs, JtlFormat::Xml) {
                        break None;
                    }
                    samples = 0;
                }
                state.depth += 1;
                state.handle_start_tag(&e, samples + 1);
            }
            Ok(Event::Empty(e)) => {
                state.depth += 1;
                state.handle_start_tag(&e, samples + 1);
                samples += state.close_element_and_count_sample(&mut runs);
            }
            Ok(Event::End(_)) => samples += state.close_element_and_count_sample(&mut runs),
            Ok(Event::Text(text)) => state.add_text(&text),
            Ok(Event::CData(text)) => state.add_text(&text),
            Ok(Event::GeneralRef(name)) => state.add_text(match &*name {
                "amp" => "&",
                "lt" => "<",
                "gt" => ">",
                "quot" => "\"",
                "apos" => "'",
                _ => " ",
            }),
            Ok(_) => {}
            Err(quick_xml::Error::Io(io)) if is_record_too_long(&io) => {
                let byte = xml.buffer_position();
                return Err(record_too_long_error(&format!("the element near byte {byte}")));
            }
            Err(quick_xml::Error::Io(io)) => return Err(convert_io_error(&io)),
            Err(error) => break Some(quote_line(&error.to_string())),
        }
    };
    let byte = xml.buffer_position();
    let any = runs.len() > 1 || samples > 0;
    match (problem, runs.last_mut()) {
        (Some(reason), _) if !any => {
            return Err(ImportError::malformed(FORMAT_NAME, format!("byte {byte}"), reason));
        }
        (Some(reason), Some(run)) => run.draft.warn_of_loss(format!(
            "The file is cut off or damaged at byte {byte} ({reason}): what was whole before it \
             counts."
        )),
        _ => {}
    }
    runs_into_drafts(FORMAT_NAME, runs)
}

impl XmlParserState {
    fn handle_start_tag(&mut self, element: &BytesStart<'_>, sample_number: u64) {
        let name = element.name();
        if is_sample_element(name.as_ref()) {
            let row = sample_from_element(element);
            let is_http = name.as_ref() == "httpSample";
            let can_nest =
                self.sub_sample_depth.is_none() && self.samples.len() < MAX_TRANSACTION_DEPTH;
            let is_request = match self.samples.last_mut() {
                None => self.depth == 2,
                // HTTP samples inside a non-HTTP sample form a transaction, even without the
                // transaction message.
                Some(outer)
                    if can_nest
                        && (has_transaction_marker(&outer.row) || is_http && !outer.is_http) =>
                {
                    outer.has_requests = true;
                    true
                }
                Some(outer) => {
                    outer.row.redirected |= row.code.starts_with('3');
                    self.sub_sample_depth = self.sub_sample_depth.or(Some(self.depth));
                    false
                }
            };
            if is_request {
                let depth = self.depth;
                self.samples.push(UnclosedSampleElement {
                    row,
                    number: sample_number,
                    depth,
                    is_http,
                    has_requests: false,
                });
            }
        }
        self.text_field = match name.as_ref() {
            "java.net.URL" if self.sub_sample_depth.is_none() => Some(SampleTextField::Url),
            "failureMessage" if self.sub_sample_depth.is_none() => Some(SampleTextField::Failure),
            _ => None,
        };
    }

    /// Handles the end of an element. Returns 1 if it was a sample.
    fn close_element_and_count_sample(&mut self, runs: &mut [JmeterRun]) -> u64 {
        self.text_field = None;
        if self.sub_sample_depth == Some(self.depth) {
            self.sub_sample_depth = None;
        }
        let has_ended = self.samples.last().is_some_and(|sample| sample.depth == self.depth);
        let ended = if has_ended { self.samples.pop() } else { None };
        self.depth = self.depth.saturating_sub(1);
        let (Some(sample), Some(run)) = (ended, runs.last_mut()) else { return 0 };
        if sample.has_requests {
            run.skip_transaction();
        } else {
            run.add_sample(&sample.row, sample.number, &JtlFileProfile::default());
        }
        1
    }

    fn add_text(&mut self, text: &str) {
        let (Some(field), Some(sample)) = (self.text_field, self.samples.last_mut()) else {
            return;
        };
        let target = match field {
            SampleTextField::Url => &mut sample.row.url,
            SampleTextField::Failure => &mut sample.row.failure,
        };
        if target.len() < 2_000 {
            target.extend(text.chars().take(2_000));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_samples_of_a_transaction_are_the_requests() {
        let sample = |name: &str, label: &str, message: &str, inside: &str| {
            format!(
                "<{name} t=\"9\" ts=\"1795814721500\" s=\"true\" lb=\"{label}\" rc=\"200\" rm=\"{message}\" \
                 tn=\"T 1\">{inside}</{name}>"
            )
        };
        let all = "Number of samples in transaction : 2, number of failing samples : 0";
        let hop = sample("httpSample", "a-0", "Found", "");
        let a = sample("httpSample", "a", "OK", &hop);
        let b = sample("sample", "b", "OK", "");
        for (inside, expected) in [
            (sample("sample", "Buy", all, &format!("{a}{b}")), &["a", "b"][..]),
            (sample("sample", "Buy", all, &(sample("sample", "Pay", all, &a) + &b)), &["a", "b"]),
            (sample("sample", "Buy", "", &a), &["a"]),
            (sample("sample", "Buy", all, ""), &["Buy"]),
            (format!("{a}{b}{}", sample("sample", "Buy", all, "")), &["a", "b"]),
        ] {
            let text = format!("<testResults version=\"1.2\">{inside}</testResults>");
            let mut drafts =
                parse_jtl_xml(&mut ImportInput::new("x", text.as_bytes()).unwrap()).unwrap();
            let run = drafts.remove(0).into_run_file("x").unwrap();
            assert_eq!(run.totals.keys().collect::<Vec<_>>(), expected, "{inside}");
            assert!(run.totals.values().all(|counts| counts.issued == 1), "{inside}");
        }
    }

    #[test]
    fn skips_sub_samples_and_does_not_expand_xml_entities() {
        let text = "<?xml version=\"1.0\"?><!DOCTYPE x [<!ENTITY a \"b\">]><testResults version=\"1.2\">\
            <httpSample t=\"9\" ts=\"1795814721500\" s=\"true\" lb=\"a &amp; b &a;\" rc=\"200\">\
            <httpSample t=\"4\" ts=\"1795814721500\" s=\"true\" lb=\"in\" rc=\"302\"/>\
            <java.net.URL>http://u:p@h:1/x?a=1&amp;b=2</java.net.URL></httpSample>\
            <sample t=\"1\" ts=\"1795814721600\" s=\"false\" lb=\"c\" rc=\"500\"></testResu";
        let mut drafts =
            parse_jtl_xml(&mut ImportInput::new("x", text.as_bytes()).unwrap()).unwrap();
        let run = drafts.remove(0).into_run_file("x").unwrap();
        assert_eq!(run.totals.len(), 1);
        assert_eq!(run.counts[0].redirected, 1);
        assert!(!fwit_plan::json::to_compact_string(&run).contains("u:p"));
    }
}
