//! A time-stamp authority that answers with `openssl ts`.

use std::{
    fs,
    io::{self, BufRead, BufReader, Read, Write},
    net::{TcpListener, TcpStream},
    path::Path,
    thread,
};

use custos_tests::Scratch;

use super::court::tool;

/// Writes the root certificate `authority.pem`, and returns the URL.
pub(super) fn start(scratch: &Scratch) -> String {
    let dir = scratch.path().to_owned();
    let settings = "serial=serial\nsigner_digest=sha256\ndefault_policy=1.2.3\ndigests=sha256\n";
    scratch.text_file("tsa.cnf", &format!("[tsa]\ndefault_tsa=a\n[a]\n{settings}"));
    scratch.text_file("usage", "extendedKeyUsage=critical,timeStamping\n");
    let new = "openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";
    tool(&dir, &format!("{new} -x509 -subj /CN=root -keyout root.key -out authority.pem"));
    tool(&dir, &format!("{new} -subj /CN=signer -keyout signer.key -out request"));
    let sign = "openssl x509 -req -in request -CA authority.pem -CAkey root.key";
    tool(&dir, &format!("{sign} -extfile usage -out signer.pem"));
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let url = format!("http://{}", listener.local_addr().expect("an address"));
    // The ledger repeats a request that has failed.
    thread::spawn(move || listener.incoming().flatten().for_each(|it| drop(answer(&dir, &it))));
    url
}

fn answer(dir: &Path, mut stream: &TcpStream) -> io::Result<()> {
    let (mut request, mut query) = (BufReader::new(stream), Vec::new());
    for line in request.by_ref().lines().map_while(Result::ok).take_while(|it| !it.is_empty()) {
        if let Some(length) = line.to_lowercase().strip_prefix("content-length: ") {
            query.resize(length.parse().expect("a number"), 0);
        }
    }
    request.read_exact(&mut query)?;
    fs::write(dir.join("query"), query)?;
    let reply = "openssl ts -reply -config tsa.cnf -queryfile query";
    let body = tool(dir, &format!("{reply} -signer signer.pem -inkey signer.key"));
    let length = body.len();
    write!(stream, "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: {length}\r\n\r\n")?;
    stream.write_all(&body)
}
