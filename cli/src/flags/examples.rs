//! The examples in each command's help.

use clap::Command;

const ROOT: &str = "fwit";

const EXAMPLES: [(&str, [&str; 2]); 19] = [
    (ROOT, ["fwit run http://127.0.0.1:8080/health", "fwit demo"]),
    ("serve", ["fwit serve", "fwit serve --port 9000 --address 0.0.0.0"]),
    ("demo", ["fwit demo", "fwit demo --nodes 5 --busy-leader"]),
    ("open", ["fwit open run.fwit.json", "fwit open before/ after/"]),
    (
        "gateway",
        [
            "fwit gateway --node n1=http://127.0.0.1:2379 --protocol etcd",
            "fwit gateway --node n1=https://vault.example:8200 --protocol vault-kv2 --ca ca.pem",
        ],
    ),
    (
        "plan",
        [
            "fwit plan http://127.0.0.1:8080/health -c 20 --duration 1m --yaml",
            "fwit plan ycsb-a --protocol etcd --nodes http://127.0.0.1:2379",
        ],
    ),
    (
        "protocol",
        [
            "fwit protocol requests.sh --plan -o plan.json",
            "fwit protocol openapi.yaml --only 'GET /items*' --plan",
        ],
    ),
    (
        "run",
        [
            "fwit run http://127.0.0.1:8080/items -X POST --body @item.json -c 20 --duration 30s",
            "fwit run http://n1:2379 http://n2:2379 --protocol etcd --verify --threshold 'p95 < 50ms'",
        ],
    ),
    (
        "capacity",
        [
            "fwit capacity http://127.0.0.1:8080/health --limit 'p99 < 100ms'",
            "fwit capacity plan.json --at-most 5000 --time 300",
        ],
    ),
    (
        "experiment",
        [
            "fwit experiment http://127.0.0.1:8080/v1/items http://127.0.0.1:8080/v2/items",
            "fwit experiment http://n1:2379 http://n2:2379 http://n3:2379 --protocol etcd",
        ],
    ),
    (
        "ab",
        [
            "fwit ab plan.json --a-nodes http://old:8080 --b-nodes http://new:8080",
            "fwit ab --git main..HEAD --build make --run './server $FWIT_PORT' --load 'k6 run test.js'",
        ],
    ),
    (
        "bisect",
        [
            "fwit bisect plan.json --good v1.2 --build make --run './server $FWIT_PORT'",
            "fwit bisect --good v1.2 --bad v1.3 --run './server $FWIT_PORT' --load ./bench.sh",
        ],
    ),
    ("show", ["fwit show run.fwit.json", "fwit show results.jtl k6.json --json"]),
    (
        "compare",
        [
            "fwit compare before.fwit.json after.fwit.json",
            "fwit compare v1/ v2/ --across clients --markdown",
        ],
    ),
    (
        "check",
        [
            "fwit check run.fwit.json --junit report.xml",
            "fwit check run.fwit.json --baseline main.fwit.json --fail-on 'p95 +10%'",
        ],
    ),
    (
        "convert",
        ["fwit convert run.fwit.json -o run.csv", "fwit convert results.jtl -o run.fwit.json"],
    ),
    ("report", ["fwit report run.fwit.json", "fwit report v1/ v2/ -o report.html"]),
    ("export", ["fwit export k6 plan.json -o script.js", "fwit export k6 quick"]),
    ("completions", ["fwit completions bash", "fwit completions zsh"]),
];

/// Adds the examples to `fwit` and all of its subcommands.
pub(super) fn with_examples(root: Command) -> Command {
    with_examples_of(root, ROOT)
}

/// A nested subcommand gets the examples of its parent.
fn with_examples_of(command: Command, name: &str) -> Command {
    let examples = EXAMPLES.iter().find(|(known, _)| *known == name);
    let Some((_, [first, second])) = examples else { return command };
    let rest = command.get_after_help().map(|text| format!("\n\n{text}")).unwrap_or_default();
    command.after_help(format!("Examples:\n  {first}\n  {second}{rest}")).mut_subcommands(|child| {
        let name = if name == ROOT { child.get_name().to_string() } else { name.to_string() };
        with_examples_of(child, &name)
    })
}
