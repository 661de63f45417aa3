//! Mail servers with unusual certificates, ciphers, methods and replies.

use custos_tests::Scratch;

use super::{PASSWORD, RECIPIENT, Receivers, TRUST, send_mail};

#[test]
fn a_self_signed_certificate_is_trusted_only_while_it_is_listed_and_valid() {
    let scratch = Scratch::new("alarms");
    let Some(receivers) = Receivers::start(&scratch) else { return };
    let mail = |kind, more| send_mail(&scratch, &receivers.url(kind), PASSWORD, more);
    mail("smtps self-signed", "ca_file = 'self-signed.pem'").expect_exit(0);
    mail("smtps self-signed", "ca_file = 'old.pem'").expect_exit(6).expect_message(&["ca_file"]);
    mail("smtps expired", "ca_file = 'expired.pem'").expect_exit(6).expect_message(&["renewed"]);
    let other_scheme = receivers.url("smtp").replace("smtp", "smtps");
    send_mail(&scratch, &other_scheme, PASSWORD, TRUST).expect_exit(6).expect_message(&["scheme"]);
    assert_eq!(receivers.messages(RECIPIENT).len(), 1);
}

#[test]
fn old_ciphers_work_on_request_and_the_certificate_is_still_verified() {
    let scratch = Scratch::new("alarms");
    let Some(receivers) = Receivers::start(&scratch) else { return };
    let mail = |server: &str, more| send_mail(&scratch, server, PASSWORD, more);
    let legacy = "legacy_tls = true\nca_file = 'old.pem'";
    for by_address in ["smtps old", "smtp old"].map(|it| receivers.url(it)) {
        let server = by_address.replace("127.0.0.1", "localhost");
        mail(&server, "ca_file = 'old.pem'").expect_exit(6).expect_message(&["legacy_tls = true"]);
        mail(&server, legacy).expect_exit(0);
        mail(&server, "legacy_tls = true").expect_exit(6).expect_message(&["verify", "ca_file"]);
        mail(&by_address, legacy).expect_exit(6).expect_message(&["mismatch"]);
    }
    let without_tls = receivers.url("smtp+plain").replace("+plain", "");
    mail(&without_tls, legacy).expect_exit(6);
    assert_eq!(receivers.messages(RECIPIENT).len(), 2);
}

#[test]
fn an_application_signs_in_where_passwords_are_turned_off() {
    let scratch = Scratch::new("alarms");
    let Some(receivers) = Receivers::start(&scratch) else { return };
    let (server, web) = (receivers.url("smtp oauth"), receivers.url("http"));
    let mail = |secret: &str, more: &str| send_mail(&scratch, &server, secret, more);
    mail(PASSWORD, TRUST).expect_exit(6).expect_message(&["XOAUTH2", "[alarms.mail.oauth]"]);
    let oauth =
        format!("{TRUST}\noauth = {{ token_url = '{web}/token', client_id = 'application' }}");
    mail("wrong", &oauth).expect_exit(6).expect_message(&["AADSTS7000215", "client secret"]);
    mail("a&b =c\n", &oauth).expect_exit(0);
    assert_eq!(receivers.messages(RECIPIENT).len(), 1);
}

#[test]
fn the_greeting_names_the_server() {
    let scratch = Scratch::new("alarms");
    let Some(receivers) = Receivers::start(&scratch) else { return };
    let server = receivers.url("smtps strict");
    let mail = |more: &str| send_mail(&scratch, &server, PASSWORD, &format!("{TRUST}\n{more}"));
    mail("[console]\nlisten = '127.0.0.1:0'\nurl = 'https://evidence.agency.example'")
        .expect_exit(0);
    mail("hello_name = 'office'").expect_exit(6).expect_message(&["504", "hello_name"]);
    mail("hello_name = 'office.agency.example'").expect_exit(0);
    let names: Vec<_> =
        receivers.messages(RECIPIENT).iter().map(|it| it["hello"].clone()).collect();
    assert_eq!(names, ["evidence.agency.example", "office.agency.example"]);
}

#[test]
fn replies_in_gbk_are_understood() {
    let scratch = Scratch::new("alarms");
    let Some(receivers) = Receivers::start(&scratch) else { return };
    let more = format!("{TRUST}\n[alarms]\nlanguage = 'zh'");
    let mail = |password| send_mail(&scratch, &receivers.url("smtps gbk"), password, &more);
    mail("wrong").expect_exit(6).expect_message(&["535 请使用授权码登录", "请检查账号"]);
    mail(PASSWORD).expect_exit(0);
    assert_eq!(receivers.messages(RECIPIENT).len(), 1);
}
