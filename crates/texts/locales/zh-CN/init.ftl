### `custosd init`. The terminal shows these line breaks.

## Questions

init-language = 语言
init-wrong-language = 请输入 { $others } 或 { $last }。
init-introduction = 按回车键即采用方括号中的答案。最后确认之前，不会作任何更改。
init-wrong-mail-address = { $text } 不是邮箱地址。
init-wrong-url = 请输入以 http:// 或 https:// 开头的地址。
init-ask-host =
    大家通过哪个域名或 IP 地址访问本服务器？链接使用第一个。
    该地址应固定不变。通行密钥需要域名；密码登录两者皆可。
init-wrong-host = 请输入域名或 IP 地址，不带 https:// 和端口。
init-ask-port = 端口 { $port } 不可用。改用哪个端口？
init-wrong-port = 请输入 1 至 65535 的数字。
init-wrong-path = 请输入以 / 开头的完整路径。
init-ask-disks =
    证据存放在哪里？请为每块硬盘指定一个空目录，用逗号分隔。
    三块硬盘可承受一块损坏，六块可承受两块损坏。
init-free-space = { $path }（{ $source }）：可用 { $free }
init-ask-backups =
    档案库备份到哪里？没有档案库，任何证据都无法读取。
    请选择 { $data } 所在硬盘以外的硬盘、网络文件夹或 s3://BUCKET/PREFIX。
init-ask-keep = 须异地保管的密钥写到哪里？最好是 U 盘上的新文件夹。
init-ask-mail-to = 磁盘故障等告警发到哪些邮箱？按回车键跳过。
init-mail-server-forms =
    请输入 smtps://主机（SSL，端口 465）、smtp://主机（STARTTLS，587）或 smtp+plain://主机
    （不加密，25）。其他端口请在末尾加上 :端口。
init-ask-mail-server =
    通过哪个邮件服务器发送？
    { $forms }
init-ask-mail-user = 使用哪个邮箱账号？无需登录则按回车键。
init-ask-oauth-url =
    Microsoft 365 通常不接受密码，需要注册应用。
    其 OAuth 2.0 令牌终结点（v2）的地址是什么？
init-ask-oauth-client = 应用程序 ID 是什么？
init-ask-webhook =
    告警发到哪个 Webhook 地址？可以是钉钉、企业微信、飞书、Slack 或 Teams 的机器人。
    如机器人需要关键词，请设为 Custos。
init-ask-webhook-secret = 机器人的加签密钥是什么？输入时不显示。未启用加签则按回车键。
init-ask-heartbeat =
    服务器宕机时无法发出告警，但外部监控可以发现心跳中断。
    服务器每分钟向哪个地址发送心跳？
init-optional = { $question }按回车键跳过。
init-ask-time-stamp = 时间戳服务可证明证据存在的时间。其地址是什么？
init-ask-witness =
    设在其他单位的见证方可发现保管记录被改写。其地址是什么？
    也可稍后用 --witness 添加。
init-ask-witness-key = 见证方启动时显示的公钥是什么？
init-wrong-witness-key = 这不是见证方的公钥。
init-ask-client-secret = 应用的客户端密码是什么？输入时不显示。
init-ask-mail-password = 邮箱账号的密码或授权码是什么？输入时不显示。
init-confirm = 是否继续？（y 是 / n 否）
init-cancelled = 已取消，未作任何更改

## Checks

init-not-empty = { $dir } 不是空目录，其中有 { $found }。请指定空目录或新目录。如需恢复原有服务器，请使用 --restore
init-port-used = 端口 { $port } 已被其他程序占用；请停止该程序，或用 { $option } 另选端口
init-hidden-directory = 服务无权访问 { $hidden }，因此不能使用 { $dir }；请选择 /srv 或 /mnt 下的目录
init-contains-configuration = { $dir } 包含配置文件；请指定单独的目录
init-same-drive = { $one } 和 { $other } 在同一块硬盘上，会同时损坏；请挂载缺少的硬盘，或只保留其中一个
init-named-twice = { $dir } 被指定了两次；每块磁盘、档案库、备份和异地保管的密钥都须使用单独的目录
init-overlap = { $one } 与 { $other } 重叠；每块磁盘、档案库、备份和异地保管的密钥都须使用单独的目录
init-existing-server = { $found } 属于已有的服务器，init 不会覆盖；未作任何更改

## Doubtful answers

init-foreign-address = { $host } 不是本机的地址，只有路由器将其转发到本机时才能访问。
init-strict-domain = 使用 { $host } 这个名称时，浏览器不允许跳过证书警告（HSTS）。请用 --host 另选名称，或先在每个浏览器中安装 { $certificate }。
init-not-mounted = { $dir } 处没有挂载其他硬盘或 U 盘，内容将写入系统盘。

## Progress

init-continue = 处理后运行 `{ $init }` 即可继续
init-edited = { $config } 已被手动修改，init 不会覆盖；请直接在该文件中更改，然后重启服务器
init-needs-keys = 签发新证书需要本服务器异地保管的密钥，{ $keep } 中没有；请用 --keep 指定其目录
init-warning = 警告：{ $warning }
init-restarts = 此更改需要重启服务器。
init-starting = 正在启动服务器……
init-backups-moved = 请删除原位置的备份，并在异地保管的密钥旁注明：恢复时须加上 --backup-to { $to }
init-alarms-fail = 告警将无法送达，请用正确的选项重新运行 init

## Restoring

init-restore-not-empty = { $data } 不是空目录，恢复不会覆盖现有档案库。如其已损坏，请停止服务器，并将该目录改名
init-restore-no-disks = 在 { $disks } 未找到本服务器的磁盘；请挂载磁盘，或用 --disk 指定其位置
init-restore-backup = 将恢复备份 { $name }。
init-restore-no-shares =
    警告：{ $keep } 中的恢复密钥份额不足两份。备份之后上传的证据须运行 `custos recovery run`
    才能找回，法院也需要新的公钥文件。

## What the server survives

init-survives-power = 断电，以及证据所在扇区损坏。
init-risk-drive =
    证据硬盘损坏：【可能丢失全部证据】。Custos 需要三块硬盘才能防止，目前只有 { $drives } 块。
        此时只能依靠底层的 RAID 保护。
init-survives-drives-without-uploads = { $drives } 块证据硬盘中任意 { $lost } 块损坏。可用硬盘少于 { $needed } 块时，上传暂停。
init-survives-drives = { $drives } 块证据硬盘中任意 { $lost } 块损坏。
init-risk-backups =
    { $data } 所在硬盘损坏：【备份也在这块硬盘上】，没有档案库就无法读取任何证据。
    {"    "}请用 --backup-to 另选硬盘。
init-survives-records-drive =
    { $data } 所在硬盘损坏（须有异地保管的密钥）。证据可全部找回，
    {"    "}最近半小时的其他更改须重新录入。
init-survives-sectors = 证据所在扇区损坏。
init-risk-memory = 重启：【{ $dir } 只存在于内存中】。
init-risk-fire = 本机失火、被盗或感染勒索软件。备份只含档案库，不含音视频。
init-risk-root = 本机 root 用户滥用权限：root 持有全部证据的密钥。
init-survival =
    本服务器可以承受：
      - { $yes }
    本服务器无法承受：
      - { $no }

## The result

init-no-recipients = 【磁盘故障时无人收到通知】；请添加 --mail-to 或 --webhook
init-with-heartbeat = { $alarms }；向外部监控发送心跳
init-reach-local = 仅限本机访问
init-reach-firewall = 防火墙须放行 TCP 端口 { $console_port } 和 { $port }
init-overview =
    {"  "}地址    { $url }（{ $reach }）
    {"  "}证据    { $disks }（纠删码 { $profile }，约可存放 { $room }）
    {"  "}档案库  { $data }
    {"  "}备份    { $backup_to }（每半小时一次）
    {"  "}告警    { $alarms }

    { $survival }
init-keep-elsewhere =
    须异地保管：{ $keep }
      没有这些密钥，一旦系统盘损坏，全部证据都将无法读取。
      1. 将三个 recovery-N.share 文件分别交给三个人。
      2. 将其余文件复制到两个 U 盘，分两处上锁保管。
      3. 从本服务器移除该文件夹。恢复方法见其中的 README.txt。
init-restored =
    档案库已恢复。请重新录入备份之后的更改，例如保全和人员变动。
    管理员和审计员分别确认恢复之前，任何人都不能查看证据。
init-fingerprint =
    浏览器在信任本服务器之前会显示警告。请选择继续访问，页面会说明如何安装证书。
    该证书的 SHA-256 指纹必须是：
    {"  "}{ $fingerprint }
init-link =
    请打开以下链接，成为第一位管理员。链接七天内有效，只能使用一次。
    如链接丢失或过期，运行 `{ $init }` 即可获得新链接。
    { $link }
init-sign-in =
    初始设置已结束，此后只有管理员可以邀请人员。登录地址：
    { $url }
init-runs-systemd = Custos 已在运行，并将随本机自动启动。查看日志：`journalctl -u custosd`
init-runs-background =
    Custos 已在后台运行（未使用 systemd）。
      每次重启后启动：{ $init }
      停止：kill $(cat { $pid })
      日志：{ $log }
init-runs-manually = Custos 已设置完毕。运行命令：{ $user }custosd run --config { $config }

## README.txt beside the kept keys

init-kept-keys =
    Custos 服务器 { $url } 的密钥

    请勿将本文件夹留在服务器上。服务器日常运行不需要它。

    1. 将 recovery-1.share、recovery-2.share 和 recovery-3.share 分别交给三个人。
    2. 将其余文件复制到两个 U 盘，分两处上锁保管，不要与备份放在一起。
    3. 从服务器移除本文件夹。

      gateway-key        没有它，任何证据都无法读取。可打印在纸上。
      backup-key         没有它，任何备份都无法恢复。可打印在纸上。
      ca.key.pem         用于签发证书。恢复服务器、更改地址和增加服务器时需要。服务器上没有副本。
      recovery-N.share   任意两份即可找回最近一次备份之后上传的证据。
      其他文件           恢复时同样需要。

    今后如更换 gateway-key 或 backup-key，请同时更新这里的副本。

    系统盘损坏后，按以下步骤恢复服务器：

    1. 在地址相同的机器上安装 Custos。原服务器不得运行。
    2. 挂载证据硬盘：{ $disks }
    3. 确保备份可以访问：{ $backups }
    4. 将本文件夹复制到该机器，并放入三份 share 文件中的任意两份。
    5. 运行：{ $init } --restore 文件夹
    6. 重新录入备份之后的更改，再由管理员和审计员在控制台分别确认恢复。
