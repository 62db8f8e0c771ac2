//! Checks that the Python library works, by reading a histogram that it wrote itself.

use fwit_e2e::PythonEnv;

#[test]
fn python_reads_a_histogram_that_it_wrote() {
    let python = PythonEnv::find_or_install().unwrap();
    let script = "
import sys
from hdrh.histogram import HdrHistogram
histogram = HdrHistogram(1, 3_600_000_000, 3)
for word in sys.stdin.read().split():
    histogram.record_value(int(word))
read = HdrHistogram.decode(histogram.encode())
print(read.get_total_count(), read.get_max_value())
";
    assert_eq!(python.run_script(script, "10 20 30").unwrap().trim(), "3 30");
    assert!(
        python
            .run_script("raise SystemExit('wrong')", "")
            .unwrap_err()
            .to_string()
            .contains("wrong")
    );
}
