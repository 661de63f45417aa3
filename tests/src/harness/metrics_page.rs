use std::{
    io::{self, Read, Write},
    net::{SocketAddr, TcpStream},
    time::Duration,
};

const RESPONSE_LIMIT: Duration = Duration::from_secs(20);

/// Returns the metrics page of a process.
pub fn metrics_page(address: SocketAddr) -> io::Result<String> {
    http_get(address, "/metrics")
}

/// Returns the body of a response. The error has the whole response if its status is not 200.
pub fn http_get(address: SocketAddr, path: &str) -> io::Result<String> {
    let mut response = String::new();
    let mut tcp = TcpStream::connect(address)?;
    tcp.set_read_timeout(Some(RESPONSE_LIMIT))?;
    write!(tcp, "GET {path} HTTP/1.0\r\nHost: {address}\r\nConnection: close\r\n\r\n")?;
    tcp.read_to_string(&mut response)?;
    match response.split_once("\r\n\r\n") {
        Some((head, page)) if head.starts_with("HTTP/1.0 200 ") => Ok(page.to_owned()),
        _ => Err(io::Error::other(response)),
    }
}

/// Returns a metric without labels, or `None` if the process does not respond.
pub(crate) fn gauge(address: SocketAddr, name: &str) -> Option<i64> {
    let page = metrics_page(address).ok()?;
    let line = page.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' '));
    line?.trim().parse().ok()
}
