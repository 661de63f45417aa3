### The texts that the code writes for the screens in crates/console/templates/retention.

## dispositions.rs

disposition-waits-for-approval = 待审批
disposition-in-its-grace-period = 已批准，宽限期内
disposition-being-destroyed = 正在销毁
disposition-done = 已完成
disposition-grace-explained = 两人都批准后有 { $days } 天宽限期，其间仍可取消销毁。
disposition-open-cases = 以下案件仍在办理，请确认是否还需要其中的证据：{ $cases }
disposition-cancelled-earlier = 其中有证据曾被申请销毁，后被取消：{ $earlier }
disposition-kept-count = 未销毁：{ $count }
disposition-disposition = 销毁申请
disposition-items = 证据数
disposition-proposed-by = 申请人
disposition-proposed = 申请时间
disposition-upgrading = 所有服务器升级完成后才能使用本页面，请稍后再试。
disposition-destroyed = 已销毁
disposition-kept = 未销毁
disposition-to-be-destroyed = 待销毁
disposition-no-certificate = 销毁执行完毕、且确有证据被销毁后，才能出具销毁证明。
disposition-nothing-destroyed = 已结束，均未销毁
disposition-none-proposed = 还没有销毁申请。
disposition-kept-retained = 未销毁：保存期已延长
disposition-kept-held = 未销毁：已被保全

## expiring.rs

expiring-keep-longer = 延长保存期
expiring-expires = 到期时间
expiring-nothing-expires-within-30-days = 30 天内没有证据到期。

## holds.rs

holds-all-matching = 符合保全条件的全部证据
holds-releases-waiting = { $count } 项解除申请还须在“审批”中确认。
holds-released-count = 已解除 { $count } 项保全。
