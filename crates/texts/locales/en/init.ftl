### `custosd init`. The terminal shows these line breaks.

## Questions

init-language = Language
init-wrong-language = Type { $others } or { $last }.
init-introduction = Enter accepts the answer in brackets. Nothing changes until you confirm at the end.
init-wrong-mail-address = { $text } is not a mail address.
init-wrong-url = Type an address that begins with http:// or https://.
init-ask-host =
    At which name or IP address will people reach this server? Links use the first one.
    It should not change. Passkeys need a name; passwords work with both.
init-wrong-host = Type a name or an IP address, without https:// and port.
init-ask-port = Port { $port } is not free. Which one shall Custos use instead?
init-wrong-port = Type a number from 1 to 65535.
init-wrong-path = Type a full path, which begins with /.
init-ask-disks =
    Where shall the evidence be stored? Name one empty directory on each drive, with commas
    between them. Three drives survive the loss of one, and six the loss of two.
init-free-space = { $path } ({ $source }): { $free } free
init-ask-backups =
    Where shall the backups of the records go? No evidence can be read without the records.
    Choose another drive than that of { $data }, a network folder, or s3://BUCKET/PREFIX.
init-ask-keep = Where shall the keys go that you must keep elsewhere? A new folder on a USB drive is best.
init-ask-mail-to = Which mail addresses shall get alarms, such as a failed disk? Enter skips this.
init-mail-server-forms =
    Type smtps://HOST (TLS, port 465), smtp://HOST (STARTTLS, 587) or smtp+plain://HOST
    (no encryption, 25). Add :PORT for another port.
init-ask-mail-server =
    Which mail server sends them?
    { $forms }
init-ask-mail-user = With which account? Enter skips this.
init-ask-oauth-url =
    Microsoft 365 usually needs a registered application in place of a password.
    What is the address of its OAuth 2.0 token endpoint (v2)?
init-ask-oauth-client = What is the ID of the application?
init-ask-webhook =
    Which webhook shall get alarms? It can be a robot of DingTalk, WeCom, Feishu, Slack or Teams.
    If the robot needs a keyword, choose Custos.
init-ask-webhook-secret = What is the signing secret of the robot? It is not shown. Enter skips this.
init-ask-heartbeat =
    A server that is down sends no alarm, but an outside monitor can miss its heartbeat.
    Which address shall the server call every minute?
init-optional = { $question } Enter skips this.
init-ask-time-stamp = A time-stamp authority proves when evidence existed. What is its address?
init-ask-witness =
    A witness at another agency notices a rewritten custody log. What is its address?
    You can also add it later with --witness.
init-ask-witness-key = Which key does the witness print at its start?
init-wrong-witness-key = That is not the key of a witness.
init-ask-client-secret = What is the client secret of the application? It is not shown.
init-ask-mail-password = What is the password of the mail account? It is not shown.
init-confirm = Go ahead? (y/n)
init-cancelled = cancelled; nothing was changed

## Checks

init-not-empty = { $dir } is not empty: it has { $found }. Name an empty or new directory. To bring back an earlier server, use --restore
init-port-used = another program uses port { $port }; stop it, or choose another port with { $option }
init-hidden-directory = the service cannot use { $dir }, because it sees nothing in { $hidden }; choose a directory in /srv or /mnt
init-contains-configuration = { $dir } contains the configuration; name a directory of its own
init-same-drive = { $one } and { $other } are on the same drive and would fail together; mount the missing drive, or name only one of them
init-named-twice = { $dir } is named twice; each disk, the records, the backups and the kept keys need a directory of their own
init-overlap = { $one } and { $other } overlap; each disk, the records, the backups and the kept keys need a directory of their own
init-existing-server = { $found } belongs to an existing server, which init does not replace; nothing was changed

## Doubtful answers

init-foreign-address = { $host } is not an address of this machine. It works only if a router forwards it here.
init-strict-domain = At the name { $host }, browsers offer no way past their warning (HSTS). Choose another name with --host, or first install { $certificate } in each browser.
init-not-mounted = { $dir } is on the system drive, because no other drive is mounted there.

## Progress

init-continue = after a correction, `{ $init }` continues
init-edited = { $config } was edited, so init does not replace it; make this change there too, and restart the server
init-needs-keys = a new certificate needs the kept keys of this server, which are not in { $keep }; name their directory with --keep
init-warning = WARNING: { $warning }
init-restarts = The server restarts for this change.
init-starting = Starting the server …
init-backups-moved = delete the earlier backups, and note beside the kept keys that a restore needs --backup-to { $to }
init-alarms-fail = alarms will not arrive until you run init with the right options

## Restoring

init-restore-not-empty = { $data } is not empty, and a restore never replaces records. If they are damaged, stop the server, and move that directory aside
init-restore-no-disks = the disks of this server are not at { $disks }; mount them, or name their places with --disk
init-restore-backup = The backup { $name } will be restored.
init-restore-no-shares =
    WARNING: { $keep } lacks two recovery shares. Without them, evidence that is newer than the backup
    stays missing until you run `custos recovery run`, and courts need a new key file.

## What the server survives

init-survives-power = A power failure, and damaged sectors in the evidence.
init-risk-drive =
    The loss of a drive with evidence: THAT CAN DESTROY ALL EVIDENCE. Custos needs three
        drives to prevent it, and sees { $drives }. Only a RAID below them would protect you.
init-survives-drives-without-uploads = The loss of any { $lost } of the { $drives } drives with evidence. Uploads stop while fewer than { $needed } work.
init-survives-drives = The loss of any { $lost } of the { $drives } drives with evidence.
init-risk-backups =
    The loss of the drive with { $data }: THE BACKUPS ARE ON THE SAME DRIVE,
        and no evidence can be read without the records. Choose another one with --backup-to.
init-survives-records-drive =
    The loss of the drive with { $data }, if you have the kept keys. All evidence
        returns, but other changes of the last half hour must be entered again.
init-survives-sectors = Damaged sectors in the evidence.
init-risk-memory = A restart: { $dir } IS IN MEMORY ONLY.
init-risk-fire = Fire, theft or ransomware on this machine. The backups have the records, not the videos.
init-risk-root = Misuse by root on this machine, who has the keys to all evidence.
init-survival =
    This server survives:
      - { $yes }
    It does NOT survive:
      - { $no }

## The result

init-no-recipients = NOBODY is told of a failed disk; add --mail-to or --webhook
init-with-heartbeat = { $alarms }; heartbeat to a monitor
init-reach-local = only from this machine
init-reach-firewall = a firewall must allow the TCP ports { $console_port } and { $port }
init-overview =
    {"  "}Address   { $url } ({ $reach })
    {"  "}Evidence  { $disks } (profile { $profile }, room for about { $room })
    {"  "}Records   { $data }
    {"  "}Backups   { $backup_to } (twice an hour)
    {"  "}Alarms    { $alarms }

    { $survival }
init-keep-elsewhere =
    Keep elsewhere: { $keep }
      Without these keys, the loss of the system drive makes all evidence unreadable.
      1. Give the three files recovery-N.share to three different people.
      2. Copy the rest to two USB drives, and lock them away in two places.
      3. Remove the folder from this server. Its README.txt explains a restore.
init-restored =
    The records are restored. Enter again what was changed after the backup, such as holds and
    people. Nobody can watch evidence until an administrator and an auditor confirm the restore.
init-fingerprint =
    Browsers warn until they trust this server. Continue past the warning, and the page says how
    to install its certificate. That certificate must have this SHA-256 fingerprint:
    {"  "}{ $fingerprint }
init-link =
    Open this link to become the first administrator. It works once, within seven days.
    If it is lost or expired, `{ $init }` prints a new one.
    { $link }
init-sign-in =
    The setup has ended, so only the administrators can invite people. Sign in at:
    { $url }
init-runs-systemd = Custos is running, and starts with this machine. `journalctl -u custosd` shows its log.
init-runs-background =
    Custos is running in the background, without systemd.
      Start it after each reboot:  { $init }
      Stop it:                     kill $(cat { $pid })
      Its log:                     { $log }
init-runs-manually = Custos is set up. This command runs it: { $user }custosd run --config { $config }

## README.txt beside the kept keys

init-kept-keys =
    The keys of the Custos server { $url }

    Do not leave this folder on the server. The server does not need it for its daily work.

    1. Give recovery-1.share, recovery-2.share and recovery-3.share to three different people.
    2. Copy all other files to two USB drives. Lock them away in two places, apart from the backups.
    3. Remove the folder from the server.

      gateway-key        Without it, no evidence can be read. It fits on paper.
      backup-key         Without it, no backup can be restored. It fits on paper.
      ca.key.pem         Signs certificates. You need it to restore the server, to change its address,
                         and to add servers. The server has no copy.
      recovery-N.share   Any two of them bring back the evidence that is newer than the last backup.
      the other files    A restore needs them too.

    If you replace gateway-key or backup-key later, replace these copies too.

    To restore the server after the loss of its system drive:

    1. Install Custos on a machine with the same address. The old server must not run.
    2. Mount the drives with the evidence: { $disks }
    3. Make the backups available: { $backups }
    4. Copy this folder to the machine, and put two of the three shares into it.
    5. Run: { $init } --restore FOLDER
    6. Enter again what was changed after the backup. An administrator and an auditor then confirm the
       restore in the console.
