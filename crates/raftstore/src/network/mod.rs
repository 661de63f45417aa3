//! Messages between the members of the group.
//!
//! A [`PeerTransport`](custos_ports::PeerTransport) carries messages as bytes. `message` defines
//! them and `encoding` encodes them. openraft sends through `client` and `snapshot_sender`. `inbox`
//! handles incoming requests, after `senders` has authenticated them, and `snapshot_receiver` those
//! with parts of a snapshot. `follower` checks entries and snapshots before Raft gets them.

mod client;
mod continuity;
mod encoding;
mod follower;
mod group;
mod inbox;
mod message;
mod peer_log;
mod senders;
mod snapshot_receiver;
mod snapshot_sender;

pub(crate) use client::PeerNetwork;
#[cfg(test)]
pub(crate) use encoding::{decode_request, encode_request, encode_response};
pub(crate) use follower::Follower;
pub(crate) use group::Group;
pub(crate) use inbox::Inbox;
pub(crate) use message::{MemberChange, PreVote, Request, Response};
pub(crate) use senders::{MemberList, Senders};
