mod authority;
mod cli;
mod client_config;
mod cluster_status;
mod code_blocks;
mod content;
mod daemon;
mod daemon_config;
mod deadline;
mod dev_cluster;
mod digests;
mod fake_clock;
mod faults;
mod ledger_group;
mod media;
mod metrics_page;
mod node_bucket;
mod node_cluster;
mod port;
mod preallocated;
mod process;
mod programs;
mod s3_server;
mod scratch;
mod seed;
mod single_server;
mod small_disk;
mod test_network;
mod tls_stream;
mod witness;

pub use self::{
    authority::*, cli::*, client_config::*, cluster_status::*, code_blocks::*, content::*,
    daemon::*, daemon_config::*, deadline::*, dev_cluster::*, digests::*, fake_clock::*, faults::*,
    ledger_group::*, media::*, metrics_page::*, node_bucket::*, node_cluster::*, port::*,
    preallocated::*, process::*, programs::*, s3_server::*, scratch::*, seed::*, single_server::*,
    small_disk::*, test_network::*, tls_stream::*, witness::*,
};
