//! The entry point of the workers' WebAssembly module. It is in the page's package so that Trunk,
//! which builds one binary at a time, compiles their common dependencies only once.

fn main() {
    fwit_worker::start_worker();
}
