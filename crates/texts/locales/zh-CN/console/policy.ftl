### The texts of crates/console/templates/policy.

## policy.html

policy-in-force-since = 生效时间 { $time }
policy-history = 修改记录
policy-show-what-will-change = 查看将要修改的内容
policy-read-only = 只有管理员可以修改管理规则。
policy-this-will-change = 将要修改的内容
policy-submit = 提交
policy-retroactive = 延长的保存期同样适用于已有证据（包括已批准销毁的），且对这些证据不能撤回；缩短的保存期只适用于此后上传的证据。
policy-irreversible = 最短保存天数提高后，不能再降低。

## policy_field.html

policy-remove = 删除
policy-add-row = 添加一项
