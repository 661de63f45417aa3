//! Spreads uploads over connections.
//!
//! A gateway does not read an upload that waits for a buffer. If such uploads fill the HTTP/2 window
//! of their connection, those that have the buffers cannot finish. So a connection gets only as many
//! uploads as fit into its window together.

use std::cell::RefCell;

use custos_gateway_client::Client;
use custos_transport::{CONNECTION_WINDOW_BYTES, STREAM_WINDOW_BYTES};

use crate::{commands::Session, error::Result};

/// Each connection, with the part of its window that no upload can fill.
pub(super) struct Connections(RefCell<Vec<(Client, u64)>>);

/// The place of one upload on a connection.
pub(super) struct Place<'a> {
    pub(super) client: Client,
    connections: &'a Connections,
    index: usize,
    bytes: u64,
}

impl Connections {
    pub(super) fn new(session: &Session<'_>) -> Self {
        Self(vec![(session.client.clone(), CONNECTION_WINDOW_BYTES.into())].into())
    }

    /// Finds room for a file of `size` bytes, if necessary on a new connection.
    pub(super) fn place(&self, session: &Session<'_>, size: u64) -> Result<Place<'_>> {
        let (mut all, bytes) = (self.0.borrow_mut(), size.min(STREAM_WINDOW_BYTES.into()));
        let index = all.iter().position(|(_, free)| *free >= bytes).unwrap_or(all.len());
        if index == all.len() {
            all.push((Client::connect(&session.config)?, CONNECTION_WINDOW_BYTES.into()));
        }
        all[index].1 -= bytes;
        Ok(Place { client: all[index].0.clone(), connections: self, index, bytes })
    }
}

impl Drop for Place<'_> {
    fn drop(&mut self) {
        self.connections.0.borrow_mut()[self.index].1 += self.bytes;
    }
}
