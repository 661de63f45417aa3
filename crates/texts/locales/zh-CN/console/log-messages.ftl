### The texts that the code writes for the screens in crates/console/templates/log.

## csv.rs

log-csv-file = 保管记录.csv
log-csv-time = 时间 ({ $zone })
log-role = 角色
log-doubtful-time = 时间存疑
log-account = 账号
log-evidence-id = 证据编号
log-yes = 是

## entry.rs

entry-link-of = 链接创建人： { $name }
entry-wrong-code-entered = 提取码输入错误
entry-unknown = 未知
entry-person-not-confirmed = 人员未获确认
entry-invitation-ended = 邀请已失效
entry-server-added = 已添加服务器
entry-expired = 已过期
entry-case = 案件 { $value }
entry-previous-case = 原案件 { $value }
entry-recipient = 接收人 { $value }
entry-source = 来源地址 { $value }
entry-major-decision = 重大决定
entry-medium = 介质 { $value }

## mod.rs

log-item-count = 共 { $count } 份证据
log-key-or-account = 密钥或账号
log-held-by = 持有人 { $holder }
log-inactive = 停用
log-in-store = 在库
log-several-people = 有多名人员符合，请从列表中选择。
log-unknown-evidence = 没有找到这样的证据。如已销毁，请输入销毁证明上的证据编号。
log-day-too-early = 请选择 1970 年以后的日期。
log-days-reversed = 结束日期早于开始日期，请重新选择。
log-item-or-case = 证据和案件只能指定其中一项。

## Purposes that Custos writes itself. crates/ledger/src/access/reserved.rs keeps people from typing them.

entry-purpose-read-back = 上传后回读校验
entry-purpose-clip-index = 为截取片段读取索引
entry-purpose-reinspection = 重新读取文件属性
