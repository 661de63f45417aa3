//! A client with several gateways goes on when one of them fails.

use std::fs;

use custos_tests::{Cli, Content, Member, NodeCluster, Role, Scratch, put_args, text};
use tokio::{
    io::copy_bidirectional,
    net::{TcpListener, TcpStream},
    runtime::Runtime,
};

const FIRST: Member = Member::Gateway(0);
const SECOND: Member = Member::Gateway(1);
/// So large that a busy machine does not finish the upload before the test can stop it.
const LARGE: Content = Content { seed: 1, size: 128 << 20 };
/// More than the buffers hold, so that some of it is durable.
const SENT_BYTES: u64 = 56 << 20;

fn client_of_both(cluster: &NodeCluster, scratch: &Scratch) -> (Cli, [String; 2]) {
    let urls = [FIRST, SECOND].map(|it| format!("https://{}", cluster.config(it).listen));
    let config = toml::to_string(&cluster.client("developer", "developer", FIRST)).expect("TOML");
    let config = config.replace(&format!("{:?}", urls[0]), &format!("{urls:?}"));
    (Cli::new(scratch.text_file("both.toml", &config), scratch.path()), urls)
}

#[test]
fn i1_an_upload_survives_the_loss_of_its_gateway() {
    let scratch = Scratch::new("failover");
    let mut cluster = NodeCluster::start_nodes(&scratch, 6, None);
    let (cli, urls) = client_of_both(&cluster, &scratch);

    // A frozen gateway accepts connections and says nothing, so the upload runs through the second.
    cluster.daemon(FIRST).pause();
    let file = scratch.source_file("large.bin", LARGE);
    let put = cli.spawn(put_args(&file.path, &[])).pause_after(SENT_BYTES);
    cluster.daemon(FIRST).resume();
    cluster.daemon(SECOND).kill9();
    put.resume();
    let receipt = put.wait().expect_receipt_of(&file);
    assert!(receipt.resumed_from > 0, "the other gateway continues the same upload");
    cli.expect_content(LARGE, &receipt.evidence_id);
    assert_eq!(cli.list_ids(), [receipt.evidence_id]);

    // A read-back finds the gateway that has not received the upload.
    cluster.daemon(SECOND).restart();
    let (note, receipts) = (scratch.text_file("note.txt", "note"), scratch.folder("receipts"));
    let options = ["--receipt", receipts.to_str().expect("UTF-8"), "--read-back", &urls.join(",")];
    let sealed = cluster.cli(1).run(put_args(&note, &options)).expect_exit(0).json();
    fs::metadata(receipts.join(format!("{}.receipt", text(&sealed, "evidence_id"))))
        .expect("written");

    cluster.daemon(FIRST).kill9();
    assert_eq!(cli.list_ids().len(), 2);
    cluster.daemon(SECOND).kill9();
    cli.run(["ls"]).expect_exit(6).expect_message(&[&urls[0], &urls[1]]);
}

#[test]
#[ignore = "only with --long, because a gateway waits for the ledger before it gives up"]
fn a_client_leaves_a_gateway_that_cannot_reach_the_ledger() {
    let scratch = Scratch::new("failover-cut");
    let mut cluster = NodeCluster::start_nodes(&scratch, 6, None);
    let (cli, _) = client_of_both(&cluster, &scratch);
    let (relay, ledger) =
        (Runtime::new().expect("a runtime"), cluster.config(Member::Ledger).listen);
    let listener = relay.block_on(TcpListener::bind("127.0.0.1:0")).expect("a port");
    let mut config = cluster.config(FIRST).clone();
    config.role = Role::Gateway { ledger: listener.local_addr().expect("an address") };
    relay.spawn(async move {
        while let Ok((mut gateway, _)) = listener.accept().await {
            tokio::spawn(async move {
                copy_bidirectional(&mut gateway, &mut TcpStream::connect(ledger).await?).await
            });
        }
    });
    cluster.daemon(FIRST).terminate();
    let _behind_relay = config.prepare().spawn().expect_ready();

    let file = scratch.source_file("large.bin", LARGE);
    let put = cli.spawn(put_args(&file.path, &[])).pause_after(SENT_BYTES);
    drop(relay);
    put.resume();
    let receipt = put.wait().expect_receipt_of(&file);
    cluster.cli(0).run(["ls"]).expect_exit(6);
    assert_eq!(cli.list_ids(), [receipt.evidence_id]);
}
