## The headline and the advice of each topic in core/src/health/kinds.rs

alarm-disk-space = Disk space is running out
alarm-disk-space-advice = Add a disk.
alarm-disk-failed = A disk has failed or is not mounted
alarm-disk-failed-advice = Mount or replace it.
alarm-disk = A disk has a problem
alarm-disk-advice = Check it, and replace it if this happens again.
alarm-backup = The backup is out of date
alarm-backup-advice = Check that its location is mounted, writable and not full.
alarm-ledger-space = Space for the records is running out
alarm-ledger-space-advice = Free space, or enlarge the volume.
alarm-clock = The clock needs attention
alarm-clock-advice = Check the time of the server, and have two people confirm it.
alarm-restore = A restore is not confirmed
alarm-restore-advice = An administrator and an auditor must confirm it.
alarm-server = A server has a problem
alarm-server-advice = Read its log.
alarm-station = A station or its uploads need attention
alarm-station-advice = Check its power, network and quota.
alarm-certificate = A certificate expires soon
alarm-certificate-advice = Renew it.
alarm-split = A witness has seen another custody log
alarm-split-advice = Inform the auditor at once.
alarm-endorser = The custody log is not confirmed from outside
alarm-endorser-advice = Ask the operator of that service.
alarm-key = A key needs attention
alarm-key-advice = Tell all administrators.
alarm-administrators = Fewer than two administrators can sign in
alarm-administrators-advice = No change of people or the policy can be approved. Inform the auditor, and restore an administrator with the recovery key.
alarm-delivery = Alarms do not reach a recipient
alarm-delivery-advice = Check the mail server or the webhook, and send a test alarm.
alarm-unreadable = Some evidence cannot be read
alarm-unreadable-advice = Bring the missing disks or servers back, and erase no disk.
alarm-last-failure = One more failure would make evidence unreadable
alarm-last-failure-advice = Bring the failed disks back, or replace them.
alarm-repair-space = No disk has room for a repair
alarm-repair-space-advice = Add a disk.
alarm-paused = Automatic checks or repairs are paused
alarm-paused-advice = Resume them after the maintenance.
alarm-shared-device = Several disks are on one device
alarm-shared-device-advice = Give each its own, so that one failure cannot lose all of them.
alarm-storage = Stored evidence needs attention
alarm-storage-advice = Read the details, and erase no disk.

## Messages by mail and chat

alarm-subject-new = Custos alarm: { $headline }
alarm-subject-resolved = Custos, resolved: { $headline }
alarm-subject-reminder = Custos, still open: { $headline }
alarm-subject-report = Custos is running without alarms
alarm-subject-test = Custos test message: alarms will arrive here
alarm-open = { $headline }. { $advice }
alarm-open-detail = Details: { $detail }
alarm-resolved = Resolved: { $headline }.
alarm-resolved-detail = It was: { $detail }
alarm-days-left =
    disk { $name } will be full in about { $days ->
        [one] { $days } day
       *[other] { $days } days
    } at the recent rate: { $free } are free
alarm-volume-used = the volume of { $name } is { $percent } % full: { $free } are free
alarm-see-cause = The cause is on the page System status. If that does not open, read the log of the server.
alarm-omitted = Not shown: { $count } more.
alarm-see-status = See the page System status.
alarm-footer =
    Server: { $server }
    Time: { $time }
alarm-test-sent = A test message went to { $channel }.
alarm-heartbeat-sent = A heartbeat went to { $monitor }.

## Advice after a failed delivery

alarm-failure-advised = { $failure }; { $advice }
alarm-webhook-security = check the robot's security settings: its signing secret belongs in alarms.webhook_secret_file and needs the right time, its keyword must be Custos, and its IP addresses must include this server's
alarm-webhook-address = check that the robot still exists and is enabled, and copy its whole address again
alarm-webhook-rate = the robot gets too many messages; give Custos one of its own
alarm-webhook-format = name the service behind this address in alarms.webhook_format
alarm-mail-scheme = check that the scheme suits the port: usually smtps:// for 465, and smtp:// for 587 and 25
alarm-mail-hello = set alarms.mail.hello_name to a name of this machine that the mail server accepts
alarm-mail-password = check the account and its password; many services need an authorization code or app password
alarm-mail-no-passwords = for Microsoft 365, add the table [alarms.mail.oauth]; otherwise use a relay that needs no account
alarm-mail-token = allow the application to send by SMTP from this mailbox
alarm-mail-credentials = check [alarms.mail.oauth], and whether the client secret in password_file has expired
alarm-tls-trust = put the certificate of the mail server, or of its authority, into alarms.mail.ca_file
alarm-tls-name = write the host in alarms.mail.server as its certificate names it
alarm-tls-dates = check the clock of this machine, or have the certificate renewed
alarm-tls-legacy = if the mail server has only older forms of TLS, set alarms.mail.legacy_tls = true
alarm-tls-install = alarms.mail.legacy_tls needs the package openssl
