//! How curl's options are written, which of them take a value, and which fwit can't follow.

/// Letters of short options that take a value.
const SHORT_OPTIONS_WITH_VALUE: &str = "AbcCdDeEFHKmoPQrtTuUwxXyYz";
/// Long options that take a value (curl 8.17), except those that affect the request.
const LONG_OPTIONS_WITH_VALUE: &str = "--alt-svc --cacert --capath \
    --cert --cert-type --ciphers --connect-timeout --continue-at \
    --cookie-jar --create-file-mode --crlfile --curves --delegation --dns-interface \
    --dns-ipv4-addr --dns-ipv6-addr --dns-servers --doh-url --dump-header --ech --egd-file \
    --engine --etag-compare --etag-save --expect100-timeout --ftp-account \
    --ftp-alternative-to-user --ftp-method --ftp-port --ftp-ssl-ccc-mode \
    --httpsig-algo --httpsig-headers --httpsig-key --httpsig-keyid --ssl-sessions \
    --happy-eyeballs-timeout-ms --haproxy-clientip --hostpubmd5 --hostpubsha256 --hsts \
    --interface --ip-tos --ipfs-gateway --keepalive-cnt --keepalive-time --key --key-type \
    --knownhosts --krb --libcurl --limit-rate --local-port --login-options --mail-auth \
    --mail-from --mail-rcpt --max-filesize --max-redirs --max-time --netrc-file --noproxy \
    --output --output-dir --parallel-max --parallel-max-host --pass --pinnedpubkey --preproxy \
    --proto --proto-default --proto-redir --proxy --proxy-cacert --proxy-capath --proxy-cert \
    --proxy-cert-type --proxy-ciphers --proxy-crlfile --proxy-header --proxy-key \
    --proxy-key-type --proxy-pass --proxy-pinnedpubkey --proxy-service-name \
    --proxy-tls13-ciphers --proxy-tlsauthtype --proxy-tlspassword --proxy-tlsuser --proxy-user \
    --proxy1.0 --pubkey --quote --random-file --rate \
    --retry --retry-delay --retry-max-time --sasl-authzid --service-name --sigalgs \
    --socks4 --socks4a --socks5 --socks5-gssapi-service --socks5-hostname --speed-limit \
    --speed-time --stderr --telnet-option --tftp-blksize --time-cond --tls-max --tls13-ciphers \
    --tlsauthtype --tlspassword --tlsuser --trace --trace-ascii --trace-config \
    --upload-flags --variable --vlan-priority --write-out";

/// Options that change what is sent or how, and what to do instead.
const UNSUPPORTED_OPTIONS: [(&str, &str); 8] = [
    ("-E --cert --key", "pass the client certificate with --native, --cert and --key"),
    (
        "--cacert --capath",
        "pass the certificate with --native and --ca, or install it in the browser",
    ),
    ("-k --insecure", "pass --insecure with --native, or trust the certificate in the browser"),
    (
        "-x --proxy --preproxy --socks4 --socks4a --socks5 --socks5-hostname",
        "native runs use no proxy, and a browser uses its own",
    ),
    (
        "-0 --http1.0 --http2-prior-knowledge --http3 --http3-only",
        "fwit uses HTTP/1.1, or HTTP/2 if TLS negotiates it",
    ),
    (
        "-z --time-cond --etag-compare -C --continue-at",
        "add its header, such as If-Modified-Since, If-None-Match or Range",
    ),
    ("-n --netrc --netrc-file --netrc-optional", "type the credentials as the API key"),
    ("--variable --httpsig-key --path-as-is --crlf --tr-encoding", "fwit has nothing like it"),
];

/// Splits options into single letters or long names, with their values if these are in the same
/// word.
pub(super) fn split_option_arg(word: &str) -> Vec<(String, Option<String>)> {
    if word.starts_with("--") {
        return match word.split_once('=') {
            Some((name, value)) => vec![(name.into(), Some(value.into()))],
            None => vec![(word.into(), None)],
        };
    }
    let mut list = Vec::new();
    let letters = &word[1..];
    for (at, letter) in letters.char_indices() {
        let rest = &letters[at + letter.len_utf8()..];
        if SHORT_OPTIONS_WITH_VALUE.contains(letter) {
            let value = Some(rest.to_string()).filter(|rest| !rest.is_empty());
            list.push((format!("-{letter}"), value));
            return list;
        }
        list.push((format!("-{letter}"), None));
    }
    list
}

/// For an option that does not affect the request: whether its value must be skipped.
pub(super) fn takes_value(name: &str) -> bool {
    LONG_OPTIONS_WITH_VALUE.split(' ').any(|known| known == name)
        || (name.len() == 2 && SHORT_OPTIONS_WITH_VALUE.contains(&name[1..]))
}

pub(super) fn advice_for_unsupported(name: &str) -> Option<&'static str> {
    let found =
        UNSUPPORTED_OPTIONS.iter().find(|(names, _)| names.split(' ').any(|known| known == name));
    found.map(|(_, advice)| *advice)
}
