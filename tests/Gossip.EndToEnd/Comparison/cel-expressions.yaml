# Each line of "expressions" becomes a rule of the definition's spec. It may be true, be false, fail, or not compile.
definition:
  apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata: {name: samples.example.com}
  spec:
    group: example.com
    scope: Cluster
    names: {kind: Sample, plural: samples}
    versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              properties:
                text: &text {type: string, maxLength: 40}
                absent: *text
                namespace: *text
                a-b.c/d__e: *text
                blank: {type: string, nullable: true, maxLength: 40}
                count: {type: integer}
                ratio: {type: number}
                flag: {type: boolean, default: true}
                port: &either {x-kubernetes-int-or-string: true}
                share: *either
                when: {type: string, format: date-time}
                day: {type: string, format: date}
                wait: {type: string, format: duration}
                data: {type: string, format: byte, maxLength: 40}
                words: {type: array, maxItems: 9, items: *text}
                numbers: {type: array, maxItems: 9, items: {type: integer}}
                labels: {type: object, maxProperties: 9, additionalProperties: *text}
                sets: {type: array, maxItems: 3, items: {type: array, maxItems: 9, x-kubernetes-list-type: set, items: *text}}
                tables:
                  type: array
                  maxItems: 3
                  items:
                    type: array
                    maxItems: 9
                    x-kubernetes-list-type: map
                    x-kubernetes-list-map-keys: [k]
                    items: {type: object, required: [k], properties: {k: *text, v: {type: integer}}}
                inner: {type: object, x-kubernetes-embedded-resource: true, x-kubernetes-preserve-unknown-fields: true}
object:
  apiVersion: example.com/v1
  kind: Sample
  metadata: {name: one}
  spec:
    text: héllo wörld
    namespace: ns
    a-b.c/d__e: odd
    blank: null
    count: 3
    ratio: 2
    port: 80
    share: 50%
    when: "2024-02-29T12:30:00.5+01:00"
    day: "2024-02-29"
    wait: 1h30m
    data: aGk=
    words: [b, a, c]
    numbers: [1, 2, 3]
    labels: {app: web, a.b/c: d}
    sets: [[a, b], [b, a], [b, c]]
    tables: [[{k: a, v: 1}, {k: b, v: 2}], [{k: b, v: 2}, {k: a, v: 1}], [{k: b, v: 5}]]
    inner: {apiVersion: v1, kind: Pod, metadata: {name: p}, other: 1}
expressions: |
  false
  self.count == 3 && self.ratio == 2.0 && self.flag
  type(self.ratio) == double && type(self.count) == int
  self.count < self.ratio
  self.ratio / 4.0 == 0.5 && self.count / 2 == 1
  type(self.port) == int && type(self.share) == string
  self.port == '80'
  self.share < 100
  type(self.share) == string ? self.share.endsWith('%') : self.share > 0
  self.__namespace__ == 'ns' && self.namespace == 'ns'
  self.a__dash__b__dot__c__slash__d__underscores__e == 'odd'
  has(self.blank)
  has(self.absent)
  self.blank == ''
  self.absent == ''
  self.absent == '' || true
  self.?absent.orValue('x') == 'x' && self.?text.hasValue()
  self.?absent.value() == ''
  self.labels[?'app'].optMap(v, v.size()).value() == 3
  self.labels.app == 'web' && 'a.b/c' in self.labels && !has(self.labels.nope)
  self.labels['nope'] == ''
  self.labels.all(k, self.labels[k] != '') && self.labels.size() == 2
  self.words[3] == ''
  self.when == timestamp('2024-02-29T11:30:00.5Z') && self.when - self.day == duration('11h30m500ms')
  self.when.getHours() == 11 && self.when.getHours('+02:00') == 13 && self.day.getDayOfWeek() == 4
  self.wait > duration('1h') && string(self.wait) == '5400s' && self.wait.getMinutes() == 90
  duration(self.text) > duration('1s')
  type(self.wait) == google.protobuf.Duration
  self.data == b'hi' && size(self.data) == 2
  self.sets[0] == self.sets[1]
  self.sets[0] == self.sets[2]
  size(self.sets[0] + self.sets[2]) == 3
  self.words == ['a', 'b', 'c']
  self.tables[0] == self.tables[1]
  (self.tables[0] + self.tables[2]).map(e, e.v) == [1, 5]
  self.inner.kind == 'Pod' && self.inner.metadata.name == 'p' && !has(self.inner.metadata.generateName)
  self.text.size() == 11 && self.text.indexOf('w') == 6 && self.text.charAt(1) == 'é' && self.text.substring(6) == 'wörld'
  self.text.upperAscii() == 'HéLLO WöRLD' && self.text.split(' ')[1] == 'wörld' && self.words.join('-') == 'b-a-c' && ' a '.trim() == 'a'
  self.text.replace('l', 'L', 2) == 'héLLo wörld' && 'ab'.replace('', '-') == '-a-b-' && 'ab'.replace('', '-', 2) == '-a-b'
  self.text.indexOf('w', 11) == -1
  self.text.substring(20) == ''
  '%s has %d, %.2f'.format([self.text, self.count, self.ratio]) == 'héllo wörld has 3, 2.00'
  strings.quote('a"b') == '"a\\"b"'
  string(1.5) == '1.5' && string(100000.0) == '100000' && string(1e6) == '1e+06' && string(0.00001) == '1e-05' && string(1e21) == '1e+21'
  int(self.text) == 1
  self.count / (self.count - 3) == 1
  9223372036854775807 + self.count > 0
  self.text.matches('^h.llo\\s+\\pL+$')
  self.text.matches('^\\w+ \\w+$')
  'a\n'.matches('^a$')
  '😀'.matches('^.$') && 'A'.matches('(?i)a') && 'a.b'.matches('^\\Qa.b\\E$') && 'a{'.matches('a{') && ']'.matches('[]a]')
  'a-z'.matches('^[[:alpha:]][\\w-][^\\d]$') && 'ab'.matches('^(?P<x>a)(?:b|c){1,2}\\z') && 'a b'.matches('a\\b')
  'abcd'.find('a|ab|abc') == 'a' && 'aaa'.find('a+?') == 'a' && 'x12y345'.findAll('[0-9]+') == ['12', '345']
  'abc'.findAll('b*') == ['', 'b', ''] && '1 2 3'.findAll('\\d', 2).size() == 2
  self.text.matches('(?=a)')
  self.text.matches('(a)\\1')
  self.text.matches('a**')
  self.text.matches('a{1001}')
  self.numbers.isSorted() && !self.words.isSorted() && self.numbers.sum() == 6 && self.words.min() == 'a' && self.numbers.max() == 3
  self.words.indexOf('c') == 2 && self.words.lastIndexOf('x') == -1
  self.numbers.filter(n, n > 5).min() == 0
  self.numbers.exists_one(n, n == 2) && self.numbers.map(n, n > 1, n * 2) == [4, 6]
  sets.contains(self.words, ['a']) && sets.equivalent(self.words, ['a', 'b', 'c', 'a']) && !sets.intersects(self.words, ['x'])
  isURL('https://example.com:80/a b?k=v') && isURL('/path') && !isURL('example.com') && !isURL('https://a b/') && !isURL('')
  !isURL('https://a:b:c/') && !isURL('../x') && isURL('mailto:a@b') && isURL('http://') && !isURL('/%zz')
  url('HTTPS://u:p@Example.com:80/a b?k=v&k=w+x#f').getQuery() == {'k': ['v', 'w x']}
  url('HTTPS://u:p@Example.com:80/a b').getScheme() == 'https' && url('https://Example.com:80/a b').getEscapedPath() == '/a%20b'
  url('https://[::1]:80/').getHost() == '[::1]:80' && url('https://[::1]:80/').getHostname() == '::1' && url('/a').getPort() == ''
  url(self.text).getHost() == ''
  !isURL('http://#%blah$#@') && !isURL('https://a#f') && url('https://a/b#f').getEscapedPath() == '/b'
  url(self.text + '\n').getHost() == ''
  quantity('1Gi').isGreaterThan(quantity('1G')) && quantity('500m').add(1) == quantity('1.5') && quantity('1k').asInteger() == 1000
  quantity('1e3').compareTo(quantity('1k')) == 0 && quantity('1').sub(quantity('2')).isLessThan(quantity('0'))
  isQuantity('1.5Mi') && !isQuantity('1K') && !isQuantity('1 G') && !isQuantity('') && isQuantity('+.5') && isQuantity('1E')
  !quantity('500m').isInteger() && quantity('500m').asApproximateFloat() == 0.5 && sign(quantity('-1')) == -1
  quantity(self.text).isInteger()
  quantity('500m').asInteger() == 0
  isIP('10.0.0.1') && isIP('::1') && !isIP('010.0.0.1') && !isIP('1.2.3') && !isIP('::ffff:1.2.3.4') && !isIP('fe80::1%eth0')
  ip('::1').isLoopback() && ip('10.0.0.1').family() == 4 && ip('10.0.0.1').isGlobalUnicast() && !ip('255.255.255.255').isGlobalUnicast()
  ip('ff02::1').isLinkLocalMulticast() && ip('169.254.1.1').isLinkLocalUnicast() && ip('::').isUnspecified()
  ip.isCanonical('2001:db8::1') && !ip.isCanonical('2001:DB8::1') && string(ip('2001:db8:0:0:0:0:0:1')) == '2001:db8::1'
  cidr('10.0.0.0/8').containsIP('10.1.2.3') && cidr('10.0.0.0/8').containsCIDR('10.0.0.0/16') && !cidr('::/0').containsIP(ip('1.1.1.1'))
  cidr('10.1.2.3/12').masked() == cidr('10.0.0.0/12') && cidr('10.1.2.3/12').ip() == ip('10.1.2.3') && cidr('::/64').prefixLength() == 64
  isCIDR('10.0.0.1/8') && !isCIDR('10.0.0.0/33') && !isCIDR('10.0.0.0') && !isCIDR('10.0.0.0/08')
  !format.dns1123Label().validate('a-b').hasValue() && format.dns1123Label().validate('A').hasValue()
  format.named('dns1035Label').value().validate('1a').hasValue() && !format.named('nope').hasValue()
  !format.qualifiedName().validate('a.b/C_d').hasValue() && !format.dns1123SubdomainPrefix().validate('a.b-').hasValue()
  format.uuid().validate('x').hasValue() && !format.labelValue().validate('').hasValue() && format.date().validate('2023-02-29').hasValue()
  self.nope == 1
  has(self.nope)
  self.inner.other == 1
  self.inner.metadata.labels.size() > 0
  self.text == 1
  self.count == self.ratio
  self.count + 1.0 > 0.0
  self.text.startsWith(1)
  self.count.size() > 0
  self.text.length > 0
  self.text && true
  self.flag ? 1 : 'a'
  self.words['a'] == ''
  self.words.all(w, w > 1)
  self.text.all(c, true)
  self.count
  other == 1
  has(self)
  self.count ==
  self.wait > duration('1 day')
