//! Turns the cluster's flags back into arguments, which `up` passes to each node.

use std::ffi::OsString;

use clap::ValueEnum;

use super::ClusterFlags;

impl ClusterFlags {
    /// The flags as arguments for a node. The key is passed in [`super::API_KEY_ENV`] instead.
    pub fn to_args(&self) -> Vec<OsString> {
        let mut args: Vec<String> = vec![
            format!("--nodes={}", self.nodes),
            format!("--port={}", self.port),
            format!("--writes={}", value_enum_name(&self.writes)),
            format!("--reads={}", value_enum_name(&self.reads)),
            format!("--extra-ports={}", self.extra_ports),
            format!("--rate={}", self.rate),
            format!("--event-rate={}", self.event_rate),
            format!("--hop-ms={}", self.hop_ms),
            format!("--read-ms={}", self.read_ms),
            format!("--write-ms={}", self.write_ms),
            format!("--redirect-ms={}", self.redirect_ms),
            format!("--write-timeout-ms={}", self.write_timeout_ms),
        ];
        args.extend(self.peer_port.map(|port| format!("--peer-port={port}")));
        args.extend(self.client_ms.iter().map(|ms| format!("--client-ms={ms}")));
        args.extend(self.faults.then(|| "--faults".to_owned()));
        args.extend(self.page_origin.iter().map(|origin| format!("--page-origin={origin}")));
        args.extend(self.allow_host.iter().map(|host| format!("--allow-host={host}")));
        args.into_iter().map(OsString::from).collect()
    }
}

/// The value's name on the command line.
fn value_enum_name(value: &impl ValueEnum) -> String {
    value.to_possible_value().map(|v| v.get_name().to_owned()).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use crate::flags::parse_up_flags;

    #[test]
    fn cluster_flags_round_trip_through_args() {
        let flags = parse_up_flags(&[
            "--nodes=5",
            "--client-ms=1,2.5,0",
            "--writes=forward",
            "--reads=newest",
            "--faults",
            "--rate=7",
            "--page-origin=http://p",
            "--allow-host=a",
            "--allow-host=b",
            "--hop-ms=0.25",
            "--peer-port=9000",
        ]);
        let args: Vec<String> =
            flags.cluster.to_args().into_iter().map(|a| a.into_string().unwrap()).collect();
        let again = parse_up_flags(&args.iter().map(String::as_str).collect::<Vec<_>>());
        assert_eq!(format!("{:?}", flags.cluster), format!("{:?}", again.cluster));
    }
}
