//! A network connection that a test can cut.

use std::net::SocketAddr;

use tokio::{
    io::copy_bidirectional,
    net::{TcpListener, TcpStream},
    runtime::Runtime,
    sync::watch,
};

pub(super) struct Cable {
    pub(super) address: SocketAddr,
    is_cut: watch::Sender<bool>,
    _runtime: Runtime,
}

impl Cable {
    pub(super) fn to(server: SocketAddr) -> Self {
        let runtime = Runtime::new().expect("starts");
        let listener = runtime.block_on(TcpListener::bind("127.0.0.1:0")).expect("a port");
        let address = listener.local_addr().expect("an address");
        let (is_cut, state) = watch::channel(false);
        runtime.spawn(async move {
            while let Ok((mut near, _)) = listener.accept().await {
                let mut state = state.clone();
                let carry = async move {
                    let mut far = TcpStream::connect(server).await?;
                    near.set_nodelay(true).and(far.set_nodelay(true))?;
                    copy_bidirectional(&mut near, &mut far).await
                };
                tokio::spawn(async move {
                    tokio::select! {
                        biased;
                        _ = state.wait_for(|it| *it) => {}
                        _ = carry => {}
                    }
                });
            }
        });
        Self { address, is_cut, _runtime: runtime }
    }

    pub(super) fn cut(&self) {
        self.is_cut.send_replace(true);
    }

    pub(super) fn mend(&self) {
        self.is_cut.send_replace(false);
    }
}
