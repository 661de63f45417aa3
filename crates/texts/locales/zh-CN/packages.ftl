### The files for people in a package of evidence.

## The cover sheet

sheet-title = 证据包封面
sheet-heading = 证据包封面
sheet-items = 证据数量
sheet-exported-at = 导出时间
sheet-exported-by = 导出人
sheet-log = 保管记录
sheet-log-size = 记录条数
sheet-root-hash = 根哈希值
sheet-signers = 签名节点
sheet-key-file = 公钥文件
sheet-evidence = 证据
sheet-uploaded-by = 上传人
sheet-sealed-at = 封存时间
sheet-time-stamp = 可信时间戳
sheet-none = 无
sheet-bytes = 字节数
sheet-time = 时间
sheet-action = 操作
sheet-actor = 操作人
sheet-details = 详情
sheet-withheld = 未披露
sheet-entries-shown = 列出 { $shown } 条，共 { $total } 条。
sheet-withheld-entries = 未经批准随附的备注、其他对外提供的情况，以及导出人无权查看的内容，只列出时间和操作，标为“未披露”。
sheet-no-proof = 本封面仅供阅读，本身不是证明。请通过本证据包以外的途径取得执法机关的公钥文件，按 README.txt 核验，并将核验结果与本页比对。
sheet-restored = 本系统曾从备份恢复，备份之后至恢复之前的记录已丢失。
sheet-doubtful-times = 标注“存疑”的时间记录于账本时钟有误或未经确认期间。该标注为导出时系统所述，核验程序不作核验。
sheet-doubtful = 存疑
sheet-caution = 注意：{ $caution }

## Values that mean something narrower in a package than in the glossary

sheet-name-captured-at = 记录开始时间
sheet-name-no-notice = 未标记告知时间
sheet-name-records-exported = 生成案件证据清单
sheet-name-rejected = 被拒绝的操作

## The case

sheet-case-incomplete = 本证据包未包含本案的全部证据。
sheet-case = 案件
sheet-inventory-time = 清单截至
sheet-included = 随附
sheet-lists-unproven = 上表可由核验程序证明。以下各项为导出时系统向导出人所作的报告，以其权限为限，核验程序不作核验。
sheet-list-empty = 未见报告。
sheet-list-unknown = 未知：导出时无法读取。
sheet-no-inventory = 本证据包不含案件证据清单，不能证明其包含某案件的全部证据。
sheet-absent-item = 未附证据
sheet-due = 期限
sheet-gaps = 案卷缺项
sheet-automatic-findings = 自动检查发现的问题
sheet-review-findings = 审查发现且未办结的问题
sheet-case-too-large = 案件过大，未全部检查。

## Summaries in the local language. The full English text of the verifier or the case report follows each.

sheet-lacks-evidence = 缺少证据
sheet-lacks-recording = 音像记录缺失或不完整
sheet-lacks-document = 缺少文书
sheet-lacks-signature = 文书未签名
sheet-lacks-legal-review = 缺少有效的法制审核
sheet-lacks-notice-details = 电子送达信息不全
sheet-unknown-ends = 录制起止不明
sheet-unconfirmed-files = 文件损坏或格式未知
sheet-outside-case = 部分片段未归入本案
sheet-separator = ；
sheet-caution-signature = 记录仪未对该文件作出有效签名。
sheet-caution-changed = 所列信息为上传时的信息，其后有更正、改案或定密，见保管记录。
sheet-caution-recovered = 该证据系系统恢复后找回，此前的记录已丢失；上传人及所列信息仅为网关所述。
sheet-caution-read-back = 回读校验未通过：有网关报告所存内容与封存内容不符，见保管记录。
sheet-caution-clip = 本证据包仅含该记录的片段；所列字节数与哈希值属于完整记录。

## The certification

sheet-certification = 情况说明
sheet-certification-heading = 电子数据提取情况说明（草稿）
sheet-draft = 本草稿由软件生成。签署前请核实每项陈述，并按受理机关的要求修改。
sheet-certify-keeper = 本人负责保管下列记录，了解其保存系统的运行方式。
sheet-certify-sealed = 除下表另有注明外，各记录上传时即被封存，其哈希值同时以加盐承诺写入只可追加的保管记录 { $log }。
sheet-certify-exported = 本证据包于 { $time } 导出。除注明为片段者外，各副本的哈希值与封存时一致，所附保管记录截至导出时完整。
sheet-certify-case = 截至 { $time }，案件 { $case } 的证据中，随附 { $included } 项，未予提供 { $withheld } 项，已改归他案 { $reassigned } 项，已销毁 { $destroyed } 项。
sheet-certify-key-file = 本机关公钥文件的 SHA-256 值如下。
sheet-column-sealed-at = 封存时间
sheet-column-bytes = 字节数
sheet-sign-agency = 机关（盖章）
sheet-sign-name = 姓名、职务
sheet-sign-place = 地点、日期
sheet-sign-signature = 签名

## A redacted copy

sheet-redacted-title = 脱敏副本
sheet-redacted-heading = 脱敏副本封面
sheet-redacted-not-original = 这是脱敏副本，不是原件。
sheet-redacted-open = 打开副本
sheet-redacted-certification = 脱敏副本制作情况说明（草稿）
sheet-redacted-certify-keeper = 本人负责保管下列原件，了解其保存系统的运行方式。
sheet-redacted-certify-copy = 随附文件是脱敏副本，不是原件。副本由封存的原件重新编码而成，隐去的内容及理由见下表；原件未作改动。
sheet-redacted-certify-release = 副本已由未参与脱敏的人员复核放行。副本、遮挡清单和原件的哈希值已一并写入只可追加的保管记录。
sheet-redacted-withheld = 隐去内容清单
sheet-redacted-part = 副本对应的原件范围
sheet-redacted-no-masks = 该范围内没有遮挡或消音。
sheet-redacted-what = 内容
sheet-redacted-when = 副本中的时间
sheet-redacted-why = 理由
sheet-redacted-source = 来源
sheet-redacted-id = 脱敏编号
sheet-redacted-recipient = 接收人
sheet-redacted-label = 画面标注
sheet-redacted-by = 脱敏人
sheet-redacted-released-by = 复核放行人
sheet-redacted-released-at = 放行时间
sheet-redacted-release-stamp = 放行时间戳
sheet-redacted-software = 软件
sheet-redacted-bytes = 副本字节数
sheet-redacted-hash = 副本
sheet-redacted-original = 原件编号
sheet-redacted-original-hash = 原件
sheet-redacted-sealed-at = 原件封存时间
sheet-redacted-seal-stamp = 封存时间戳
sheet-span-all = 全部
sheet-span-from = { $start } 至结尾
sheet-span = { $start } 至 { $end }

## README.txt. The English text, which has the commands of the verifiers, follows the local one.

readme-package =
    证据包

    cover.html           封面
    certification.html   情况说明草稿
    data/ID/content.*    封存的原始内容
    data/ID/clip.*       或其片段
    data/ID/history.txt  保管记录及其证明

    网页、脚本和程序以 content.bin 为名保存，以免误点运行。原文件名见封面。
readme-redacted =
    脱敏副本（不是原件）

    cover.html            隐去内容清单
    certification.html    情况说明草稿
    data/redacted-copy.*  脱敏副本
    data/masks.json       遮挡、消音及其理由
    data/release.txt      封存与复核放行的证明

    早期的核验程序不支持脱敏副本，会判为无效。有权查看原件者还可核对副本是否仅在所列范围内与原件不同：

       custos redaction compare THIS-DIRECTORY ORIGINAL-FILE --keys KEY-FILE
readme-verifying =
    核验方法

    1. 通过本证据包以外的途径取得执法机关的公钥文件，并核对其公布的 SHA-256 值。
    2. 从可信来源取得下列任一核验程序。核验无需联网。
       从网页下载的压缩包已在本文件夹旁附有 verify.html 和 verify.py。
    3. 不要改动或增加任何文件。核验程序会说明哪些内容已被证明，哪些未被证明。

## The first page of a ZIP file, in the language of the exporter

instructions-file-name = 请先阅读.html
instructions-title = 证据包使用说明
instructions-withheld = 隐去内容清单及理由
instructions-certification = 情况说明草稿
instructions-verify = 核验
instructions-extract = 先把整个压缩包解压。不要在解压出的文件夹里添加、改名或修改任何文件。
instructions-get-keys = 通过本证据包以外的途径（如公函或官方网站）取得该单位的公钥文件。
instructions-open-verifier = 用浏览器打开核验工具，无需联网：
instructions-choose = 先选择公钥文件，再选择这个文件夹：
instructions-compare = 核验工具会显示证据包是否核验通过。请核对它显示的公钥文件指纹与该单位公布的是否一致。
instructions-forgery = 能伪造证据包的人，也能替换随附的核验工具。对证据有争议时，请使用从可信来源另行取得的核验工具。
instructions-commands = 专业人员还可以使用以下命令：
instructions-evidence = 查看证据
instructions-cover = 封面及保管记录
instructions-number = 序号
instructions-name = 原文件名
instructions-size = 大小
instructions-no-link = 此文件不设链接：该类型需用专门软件打开，或可能含有可运行的程序。请技术人员另存一份，改回原文件名后查看。
instructions-clip = 片段
