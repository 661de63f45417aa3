## The headline and the advice of each topic in core/src/health/kinds.rs

alarm-disk-space = 磁盘空间即将用尽
alarm-disk-space-advice = 请添加磁盘。
alarm-disk-failed = 磁盘故障或未挂载
alarm-disk-failed-advice = 请重新挂载或更换磁盘。
alarm-disk = 磁盘异常
alarm-disk-advice = 请检查磁盘，如再次出现请更换。
alarm-backup = 备份未完成
alarm-backup-advice = 请检查备份位置是否已挂载、可写入且空间充足。
alarm-ledger-space = 档案库空间即将用尽
alarm-ledger-space-advice = 请清理空间或扩容。
alarm-clock = 时钟异常
alarm-clock-advice = 请核对服务器时间，并由两人确认。
alarm-restore = 恢复尚未确认
alarm-restore-advice = 须由管理员和审计员分别确认。
alarm-server = 服务器异常
alarm-server-advice = 请查看服务器日志。
alarm-station = 采集站或上传异常
alarm-station-advice = 请检查采集站的电源、网络和配额。
alarm-certificate = 证书即将到期
alarm-certificate-advice = 请续期。
alarm-split = 见证方发现日志分叉
alarm-split-advice = 请立即通知审计员。
alarm-endorser = 见证方或时间戳服务无响应
alarm-endorser-advice = 请联系该服务的运维人员。
alarm-key = 密钥需要处理
alarm-key-advice = 请通知所有管理员。
alarm-administrators = 可登录的管理员不足两人
alarm-administrators-advice = 人员和管理规则的变更均无法批准。请通知审计员，并使用恢复密钥恢复一位管理员。
alarm-delivery = 告警未送达
alarm-delivery-advice = 请检查邮件服务器或通知地址，并发送测试告警。
alarm-unreadable = 部分证据无法读取
alarm-unreadable-advice = 请恢复离线的磁盘或服务器，切勿清空任何磁盘。
alarm-last-failure = 再发生一次故障，部分证据将无法读取
alarm-last-failure-advice = 请尽快恢复或更换故障磁盘。
alarm-repair-space = 没有可用于修复的磁盘空间
alarm-repair-space-advice = 请添加磁盘。
alarm-paused = 自动检查或修复已暂停
alarm-paused-advice = 请在维护结束后恢复。
alarm-shared-device = 多个存储目录位于同一块磁盘
alarm-shared-device-advice = 请分别使用独立的磁盘，以免一次故障造成全部丢失。
alarm-storage = 证据存储需要处理
alarm-storage-advice = 请查看技术详情，切勿清空任何磁盘。

## Messages by mail and chat

alarm-subject-new = Custos 告警：{ $headline }
alarm-subject-resolved = Custos 告警解除：{ $headline }
alarm-subject-reminder = Custos 告警仍未解除：{ $headline }
alarm-subject-report = Custos 运行正常，没有告警
alarm-subject-test = Custos 测试消息：告警将发送到这里
alarm-open = { $headline }。{ $advice }
alarm-open-detail = 涉及：{ $detail }
alarm-resolved = 已解除：{ $headline }。
alarm-resolved-detail = 涉及：{ $detail }
alarm-days-left = { $name } 剩余 { $free }，按近期速度约 { $days } 天后写满
alarm-volume-used = { $name } 所在的卷已用 { $percent }%，剩余 { $free }
alarm-see-cause = 具体原因见控制台的“系统状态”页；如无法打开，请查看服务器日志。
alarm-omitted = 另有 { $count } 项未列出。
alarm-see-status = 详情见控制台的“系统状态”页。
alarm-footer =
    服务器：{ $server }
    时间：{ $time }
alarm-test-sent = 已向 { $channel } 发送测试消息。
alarm-heartbeat-sent = 已向 { $monitor } 发送心跳。

## Advice after a failed delivery

alarm-failure-advised = { $failure }；{ $advice }
alarm-webhook-security = 请检查机器人的安全设置：加签密钥须通过 alarms.webhook_secret_file 提供且服务器时间准确，关键词须为 Custos，IP 白名单须包含本服务器
alarm-webhook-address = 请确认机器人仍然存在且已启用，并重新复制其完整地址
alarm-webhook-rate = 机器人收到的消息过多，请为 Custos 单独创建一个
alarm-webhook-format = 请用 alarms.webhook_format 指明该地址对应的服务
alarm-mail-scheme = 请检查协议与端口是否匹配：465 通常用 smtps://，587 和 25 用 smtp://
alarm-mail-hello = 请将 alarms.mail.hello_name 设为邮件服务器认可的本机域名
alarm-mail-password = 请检查账号和密码；QQ、网易等邮箱须开启 SMTP 并使用授权码
alarm-mail-no-passwords = Microsoft 365 请添加 [alarms.mail.oauth]；其他服务器请改用无需账号的中继
alarm-mail-token = 请授权该应用通过 SMTP 以此邮箱发信
alarm-mail-credentials = 请检查 [alarms.mail.oauth]，以及 password_file 中的客户端密码是否已过期
alarm-tls-trust = 请用 alarms.mail.ca_file 指定邮件服务器的证书或其签发机构的证书
alarm-tls-name = alarms.mail.server 中的主机名须与证书上的名称一致
alarm-tls-dates = 请检查本机时间，或更新邮件服务器的证书
alarm-tls-legacy = 如邮件服务器只支持较旧的加密方式，请设置 alarms.mail.legacy_tls = true
alarm-tls-install = alarms.mail.legacy_tls 需要安装 openssl 软件包
