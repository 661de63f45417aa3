### The texts that the code writes for the screens in crates/console/templates/grants.

## consequences.rs

consequence-classification-changed = 您打开本页后，密级已被提高。请刷新页面后重新审批。
consequence-title = 此变更将中止调阅授权或链接
consequence-approve-again = 被暂停的授权，可由部门负责人在“调阅”中重新批准。
consequence-go-on = 仍要继续
consequence-replaces-account = 这将替换此人现有的账号，原密码和通行密钥随之失效。
consequence-stops = 生效后，将中止 { $grants } 项调阅授权和 { $links } 个链接。
obstacle-redaction-given-up = 脱敏已放弃。
obstacle-holder-left = 申请人已停用，或角色、单位已变更。
obstacle-holder-not-cleared = 密级超出申请人的涉密权限。
obstacle-classification-raised = 密级高于批准时的密级。
obstacle-evidence-moved = 证据已转至其他部门。
obstacle-holder-moved = 申请人已调至其他部门。
obstacle-approval-withdrawn = 批准人的账号或密钥已更换或吊销。
consequence-partial = 部分证据：{ $obstacle }

## copies/mod.rs

download-not-covered = 该调阅授权不包含这些内容。请申请复制完整的证据。
download-busy = 正在下载的证据包过多。请等其中一个下载完成后再试。
download-too-many-items = 一个证据包最多包含 1000 份证据。请分批选择证据，分别导出。
download-not-released = 该脱敏副本未经复核放行。请先由另一人观看并复核放行。
download-own-package = 脱敏副本须单独打包。请在它的调阅授权页面下载。
download-started = 已开始下载，本次复制已记入保管记录。进度请在浏览器的下载列表中查看。
download-redacted-file = 脱敏副本
download-clip-file = 片段
download-part-file = 部分
download-package-file = 证据包
download-key-file = 公钥文件.txt

## grant.rs

grant-separate-packages = 这些调阅授权不能合并为一个证据包，请分别下载。

## mod.rs

grants-not-masked = 未脱敏
grants-whole-content-not-masked = 完整内容，未脱敏
grants-redacted-subject = 脱敏副本 { $id }
grants-item-count = { $count } 份证据
grants-approved-again = 已重新批准。
