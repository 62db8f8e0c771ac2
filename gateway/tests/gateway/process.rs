//! Tests the gateway process: startup output, flags and shutdown.

use std::net::{TcpListener, TcpStream};

use crate::harness::{GatewayProcess, KEY_ENV_VAR, startup_failure_output};

#[test]
fn prints_configuration_at_startup() {
    let nodes = ["http://127.0.0.1:1/base/", "https://node.example:8443"];
    let gateway = GatewayProcess::start(&nodes, &["--key-env", KEY_ENV_VAR, "--insecure"]);
    assert!(gateway.printed_text_after("gateway: n1 ").ends_with(" -> http://127.0.0.1:1/base"));
    assert!(gateway.printed_text_after("gateway: n2 ").ends_with(" -> https://node.example:8443/"));
    assert_eq!(
        gateway.printed_text_after("key: "),
        format!("from {KEY_ENV_VAR}, in the header authorization")
    );
    assert_eq!(gateway.printed_text_after("allowed: "), "pages of https://fwit.example");
    let plain = GatewayProcess::start(&["http://10.0.0.9:1"], &["--key-env", KEY_ENV_VAR]);
    assert!(
        plain.stop_and_read_output().contains("WARNING: n1: the key goes to 10.0.0.9 unencrypted")
    );
}

#[test]
fn error_names_port_in_use() {
    let (first, taken) = loop {
        let taken = TcpListener::bind("127.0.0.1:0").unwrap();
        let port = taken.local_addr().unwrap().port();
        let free = |port| TcpListener::bind(("127.0.0.1", port)).is_ok();
        if port > 1024 && free(port - 1) {
            break (port - 1, taken);
        }
    };
    let port = taken.local_addr().unwrap().port();
    let nodes = ["--node=a=http://127.0.0.1:1", "--node=b=http://127.0.0.1:2", "--token"];
    let text = startup_failure_output(&[&nodes[..], &[&format!("--port={first}")]].concat());
    let expected =
        format!("127.0.0.1:{port}: port {port} is taken by another program; choose another");
    assert!(text.contains(&expected) && text.contains("--port"), "{text}");
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("index.html"), "").unwrap();
    let (page, port) = (folder.path().to_str().unwrap(), format!("--page-port={port}"));
    let text =
        startup_failure_output(&["--node=a=http://127.0.0.1:1", "--port=0", "--page", page, &port]);
    assert!(text.contains(&expected) && text.contains("--page-port"), "{text}");
}

#[test]
fn bad_flags_are_explained_and_nothing_is_started() {
    for (args, expected) in [
        (&[][..], "--node"),
        (&["--node=http://h", "--token"], "write it as n1="),
        (&["--node=a=http://h"], "nobody may use"),
        (&["--node=a=http://h", "--token", "--lanes=65"], "1..=64"),
        (&["--node=a=http://h", "--allow-origin=*"], "write an origin"),
        (&["--node=a=http://h", "--allow-origin=http://p", "--listen-all"], "--token"),
        (&["--node=a=https://h", "--token", "--insecure", "--ca=x"], "--ca"),
        (&["--node=a=http://h", "--token", "--key-header=a b"], "--key-header"),
    ] {
        let text = startup_failure_output(args);
        assert!(text.contains(expected) && !text.contains("ready"), "{args:?}: {text}");
    }
}

#[test]
fn exits_on_stdin_eof_and_releases_ports() {
    let gateway = GatewayProcess::start(&["http://127.0.0.1:1"], &[]);
    let port = gateway.node_port(0);
    assert!(TcpStream::connect(("127.0.0.1", port)).is_ok());
    gateway.stop_and_read_output();
    assert!(TcpStream::connect(("127.0.0.1", port)).is_err());
}

#[cfg(unix)]
#[test]
fn exits_cleanly_on_sigterm_and_sigint() {
    use rustix::process::{Pid, Signal, kill_process};
    for signal in [Signal::TERM, Signal::INT] {
        let mut gateway = GatewayProcess::start(&["http://127.0.0.1:1"], &[]);
        let pid = Pid::from_raw(i32::try_from(gateway.child.id()).unwrap()).unwrap();
        kill_process(pid, signal).unwrap();
        assert!(gateway.child.wait().unwrap().success());
    }
}
