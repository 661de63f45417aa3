### The texts that the code writes for the screens in crates/console/templates/policy.

## fields.rs

policy-quota-station = 采集站（* 表示其余各站）
policy-classification-days = 保存天数（0 表示按证据类型）
policy-case-types-none-all = 执法类别（不选表示全部）
policy-provider-address = 身份提供方地址（留空即关闭）
policy-kind-days = { $kind }（天）

## mod.rs

policy-retention-and-destruction = 保存与销毁
policy-access-and-holds = 调阅与保全
policy-uploads = 上传
policy-case-files = 案卷
policy-supervision-and-time-zone = 监督与时区
policy-safeguards-and-features = 保护措施与功能
policy-single-sign-on = 单点登录
policy-value-before = 原为：{ $value }
policy-value-after = 改为：{ $value }
policy-other = 其他
policy-unchanged = 您还没有作任何修改。
