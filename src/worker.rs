//! The workers' program. It is in the page's package so that Trunk, which builds one program at a
//! time, compiles their common dependencies once.

fn main() {
    fwit_worker::start_worker();
}
