//! A TCP proxy with the delay and the rate of a long link. It loses nothing, and has no slow start.

use std::{io, sync::Arc, time::Duration};

use tokio::{
    io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt},
    net::{TcpListener, TcpStream},
    sync::{Mutex, mpsc},
    task::JoinSet,
    time::{Instant, sleep, sleep_until},
};

const PIECE_BYTES: usize = 64 << 10;
/// Most pieces of a connection on their way: more than the longest and fastest link holds.
const PIECES_MAX: usize = 16 << 10;
/// How long bytes can wait for the link before their sender has to wait.
const QUEUE: Duration = Duration::from_millis(50);

#[derive(Debug, Clone, Copy)]
pub(super) struct Link {
    pub(super) round_trip: Duration,
    /// In each direction, for all connections together.
    pub(super) bytes_per_s: f64,
}

impl Link {
    /// Forwards connections to `server` until it is dropped or the listener fails.
    pub(super) async fn serve(self, listener: TcpListener, server: String) -> io::Result<()> {
        let directions = Arc::new([Direction::new(self), Direction::new(self)]);
        let mut connections = JoinSet::new();
        loop {
            let (mut client, _) = listener.accept().await?;
            let (directions, server) = (directions.clone(), server.clone());
            connections.spawn(async move {
                // The handshake of TCP.
                sleep(self.round_trip).await;
                let mut server = TcpStream::connect(server).await?;
                client.set_nodelay(true)?;
                server.set_nodelay(true)?;
                let (client, server, [up, down]) = (client.split(), server.split(), &*directions);
                tokio::try_join!(up.carry(client.0, server.1), down.carry(server.0, client.1))
            });
        }
    }
}

struct Direction {
    link: Link,
    /// When the last waiting byte will have left.
    free_at: Mutex<Instant>,
}

impl Direction {
    fn new(link: Link) -> Self {
        Self { link, free_at: Mutex::new(Instant::now()) }
    }

    /// Returns when so many further bytes will have left.
    async fn reserve(&self, bytes: usize) -> Instant {
        let mut free_at = self.free_at.lock().await;
        let duration = Duration::from_secs_f64(bytes as f64 / self.link.bytes_per_s);
        *free_at = Instant::now().max(*free_at) + duration;
        *free_at
    }

    async fn carry(
        &self,
        mut from: impl AsyncRead + Unpin,
        mut to: impl AsyncWrite + Unpin,
    ) -> io::Result<()> {
        let (sent, mut travelling) = mpsc::channel(PIECES_MAX);
        let send = async move {
            let mut buffer = vec![0; PIECE_BYTES];
            while let len @ 1.. = from.read(&mut buffer).await? {
                let left_at = self.reserve(len).await;
                let piece = (left_at + self.link.round_trip / 2, buffer[..len].to_vec());
                sent.send(piece).await.map_err(io::Error::other)?;
                sleep_until(left_at - QUEUE).await;
            }
            Ok(())
        };
        let deliver = async {
            while let Some((arrival, piece)) = travelling.recv().await {
                sleep_until(arrival).await;
                to.write_all(&piece).await?;
            }
            to.shutdown().await
        };
        tokio::try_join!(send, deliver).map(drop)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::content::Content;

    #[tokio::test(start_paused = true)]
    async fn connections_share_the_rate_and_are_delayed_by_half_a_round_trip() {
        let link = Link { round_trip: Duration::from_millis(100), bytes_per_s: 1e6 };
        let (up, start) = (Direction::new(link), Instant::now());
        let sent = Content::new(1).bytes(500_000);
        let (mut first, mut second) = (Vec::new(), Vec::new());
        tokio::try_join!(up.carry(&sent[..], &mut first), up.carry(&sent[..], &mut second))
            .expect("carried");
        assert!(first == sent && second == sent);
        assert!((1050..1053).contains(&start.elapsed().as_millis()), "{:?}", start.elapsed());
    }
}
