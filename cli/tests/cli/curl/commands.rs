//! Generates curl commands from options, quoting styles and awkward values.

use fwit_stats::random::RandomStream;

const TEXTS: &[&str] = &[
    "plain",
    "two words",
    "a&b=c",
    "50%",
    "%41",
    "a+b",
    "it's",
    "say \"hi\"",
    "back\\slash",
    "$HOME",
    "${name}",
    "`id`",
    "é",
    "日本 🚀",
    "a;b",
    "a,b",
    "#top",
    "*",
    "~x",
    "!wow",
    "<b>",
    "(x)",
    "[0]",
    "a/b?c",
    "^",
    "x=",
    "tab\there",
    "line\nbreak",
    " padded ",
    "{a}",
    "-1",
];
const JSON: &[&str] = &[
    r#"{"price":19.90,"wei":25000000000000000001,"rate":0.123456789012345678901}"#,
    r#"{ "z": [1e3, -0, 1.0, 1E-7], "a": null }"#,
    r#"{"text":"it's \"q\" \\ \u00e9 é \n","t":"${x} $y"}"#,
    "{\n  \"a\": {\"b\": []},\n  \"ok\": true\n}\n",
    r#"{"a":1,"a":2}"#,
    r#"{"$set":{"n":1},"list":{"$repeat":2,"item":1}}"#,
    r#"{"query":"query { books(first: 3) { title } }"}"#,
    r#"{"note":"“quoted”","password":"hunter2"}"#,
    r#"{"broken":"#,
    "[1, 2]",
    "\"text\"",
    "12.50",
    "{\"index\":{}}\n",
];
const PATHS: &[&str] = &[
    "",
    "/",
    "/items",
    "/items/",
    "/a//b",
    "/a/./b/../c",
    "/a%2Fb%20c",
    "/v1/a:b@c",
    "/Items(7)",
    "/é",
    "/a;v=1",
    "/a,b",
    "/it's",
    "/a.json",
    "/a\\[0\\]",
    "/$value",
    "/~me/*",
    "/a|b",
    "/_search",
];
const QUERIES: &[&str] = &[
    "",
    "",
    "?a=1&b=2",
    "?filter\\[x\\]=a",
    "?ids[]=1",
    "?q=\\{\"a\":1\\}",
    "?a=%20+b",
    "?a=1&a=2&",
    "?x",
    "?a=b#fragment",
    "?r=http://a/b?c",
    "?$top=1",
    "?a='b'",
    "?q=é",
    "?token=abc",
    "?a=b\\c",
    "?",
];
const HEADERS: &[&str] = &[
    "Accept: application/json",
    "Accept: text/html, */*",
    "Accept:",
    "accept-language: de",
    "Cache-Control: no-cache",
    "If-None-Match: *",
    "If-None-Match: \"v1\"",
    "If-Match: W/\"7\"",
    "If-Modified-Since: Sat, 01 Jan 2022 00:00:00 GMT",
    "User-Agent: mine/1",
    "Origin: http://a.test",
    "X-Empty;",
    "X-List: a",
    "x-list: b",
    "X-Tight:a:b",
    "Prefer: return=minimal",
    "Content-Type: application/json",
    "content-type: application/x-ndjson",
    "Content-Type: multipart/form-data",
    "Content-Type: multipart/mixed",
    "Content-Type: text/xml; charset=utf-8",
    "Content-Type:",
    "Authorization: Bearer abc.def",
    "X-Api-Key: k-1",
    "Cookie: a=b",
    "Sec-Fetch-Mode: cors",
    "Range: bytes=0-1",
    "Pragma: no-cache",
    "Host: other.test",
    "Idempotency-Key: 7",
    "Accept-Encoding: identity",
];
/// Options that are complete as they are.
const FIXED_OPTIONS: &[&str] = &[
    "-s",
    "-sSf",
    "-i",
    "-L",
    "-k",
    "--compressed",
    "-m 5",
    "-o /dev/null",
    "--retry 0",
    "-w '%{http_code}'",
    "--http1.1",
    "-X PUT",
    "-XPATCH",
    "--request DELETE",
    "-X POST",
    "-X GET",
    "-X OPTIONS",
    "-X post",
    "-I",
    "-G",
    "-G",
    "-u me:pw",
    "--oauth2-bearer t0k",
    "-A agent/2",
    "-e http://a.test/",
    "-b a=b",
    "-r 0-99",
    "-r 5",
    "-z '1 Jan 2022'",
    "--url-query +raw=a%20b",
];

pub struct CommandGenerator(RandomStream);

impl CommandGenerator {
    pub fn new(seed: u64) -> CommandGenerator {
        CommandGenerator(RandomStream::new(seed, "curl", 0))
    }

    fn below(&mut self, count: usize) -> usize {
        self.0.uniform_below(count as u32) as usize
    }

    fn pick(&mut self, options: &[&'static str]) -> &'static str {
        options[self.below(options.len())]
    }

    /// The text as one word of bash, in up to two quoting styles.
    fn quote(&mut self, text: &str) -> String {
        let middle = if self.below(4) == 0 {
            text.floor_char_boundary(self.below(text.len() + 1))
        } else {
            0
        };
        let (head, tail) = text.split_at(middle);
        let escape = |text: &str, special: &dyn Fn(char) -> bool| {
            String::from_iter(
                text.chars().flat_map(|c| special(c).then_some('\\').into_iter().chain([c])),
            )
        };
        let parts = [head, tail].into_iter().skip(usize::from(head.is_empty()));
        let quoted = parts.map(|part| match self.below(5) {
            0 => format!("\"{}\"", escape(part, &|c| "\"\\$`".contains(c))),
            1 => format!(
                "$'{}'",
                escape(part, &|c| "'\\".contains(c)).replace('\n', "\\n").replace('!', "\\041")
            ),
            2 if !part.is_empty() && !part.contains(['\n', ' ', '\t']) => {
                escape(part, &|c| !c.is_alphanumeric() && !"/:.-_=%".contains(c))
            }
            _ => format!("'{}'", part.replace('\'', r"'\''")),
        });
        quoted.collect()
    }

    fn body_option(&mut self, kind: usize) -> (&'static str, String) {
        let text = self.pick(TEXTS);
        let json = self.pick(JSON);
        match (kind, self.below(6)) {
            (0, 0) => ("--data-urlencode", format!("{}{text}", self.pick(&["q=", "=", "a[b]="]))),
            (0, _) => (
                self.pick(&["-d", "--data", "--data-raw", "--data-binary"]),
                format!("name={text}"),
            ),
            (1, _) => (self.pick(&["-d", "--data-raw", "--json", "--json"]), json.into()),
            (_, 0) => ("--form-string", format!("note={text}")),
            (_, 1) => ("-F", format!("meta={json};type=application/json")),
            (_, 2) => {
                ("--form", format!("a=\"{}\"", text.replace('\\', "\\\\").replace('"', "\\\"")))
            }
            (_, 3) => (
                "-F",
                format!(
                    "f=x{}",
                    self.pick(&[
                        ";filename=a.txt",
                        ";filename=a.bin",
                        ";type=text/csv;charset=utf-8"
                    ])
                ),
            ),
            _ => ("-F", format!("{}={text}", self.pick(&["a", "tags[]", "q\"x"]))),
        }
    }

    pub fn command(&mut self, origin: &str) -> String {
        let url = format!("{origin}{}{}", self.pick(PATHS), self.pick(QUERIES));
        let mut words = vec![self.quote(&url)];
        let mut prelude = String::new();
        let mut input = String::new();
        let body_kind = self.below(3);
        for _ in 0..self.below(6) {
            let (option, value) = match self.below(14) {
                0..=2 => {
                    words.push(self.pick(FIXED_OPTIONS).into());
                    continue;
                }
                3..=5 => (self.pick(&["-H", "--header"]), self.pick(HEADERS).into()),
                6 => ("-H", format!("X-Note: {}", self.pick(TEXTS).replace(['\n', '\t'], " "))),
                7 => ("--url-query", format!("q={}", self.pick(TEXTS))),
                8 if prelude.is_empty() && body_kind != 1 => {
                    let text = self.pick(TEXTS);
                    prelude = format!("TEXT={}\n", self.quote(text));
                    words.push(format!(
                        "{} \"v=$TEXT\"",
                        ["--data-urlencode", "", "--form-string"][body_kind]
                    ));
                    continue;
                }
                9 if input.is_empty() && body_kind == 1 => {
                    input = format!(" <<'EOF'\n{}\nEOF", self.pick(JSON));
                    words.push(format!("{} @-", self.pick(&["-d", "--data-binary", "--json"])));
                    continue;
                }
                _ => self.body_option(body_kind),
            };
            let space = if option.len() == 2 && self.below(4) == 0 { "" } else { " " };
            words.push(format!("{option}{space}{}", self.quote(&value)));
        }
        let first = self.below(words.len());
        words.rotate_left(first);
        format!("{prelude}curl {}{input}", words.join(self.pick(&[" ", " \\\n  "])))
    }
}
