using Gossip.Kubernetes.Cel;
using Gossip.Kubernetes.Cel.Values;

namespace Gossip.Kubernetes.Tests.Cel;

public sealed class CelProgramTests
{
    static readonly Dictionary<string, object> Variables = new()
    {
        ["text"] = new string('a', 100_000),
        ["items"] = new CelList([.. Enumerable.Range(0, 2_000).Select(item => (object)(long)item)]),
    };

    [Theory]
    [InlineData("1 + 2 * 3 == 7 && -7 / 2 == -3 && 7u % 4u == 3u && 1 < 1.5 && dyn(1) == 1.0")]
    [InlineData("(1 / 0 == 1 || true) && !(1 / 0 == 1 && false) && [0, 1].exists(n, 1 / n == 1)")]
    [InlineData("'😀a'.size() == 2 && '😀a'.indexOf('a') == 1 && '\\uFFFF' < '😀' && 'a,b,c'.split(',', 2) == ['a', 'b,c']")]
    [InlineData("{'a': 1}.?b.orValue(2) == 2 && [?optional.none(), ?optional.of(1)] == [1]")]
    [InlineData("[5, 6].all(i, v, v == i + 5) && {'a': 1}.exists(k, v, k == 'a' && v == 1) && [1, 1].existsOne(i, v, i == v)")]
    [InlineData("[5, 6].transformList(i, v, i > 0, v * 2) == [12] && {'a': 1}.transformMap(k, v, v + 1) == {'a': 2}")]
    [InlineData("{'a': 'b'}.transformMapEntry(k, v, {v: k}) == {'b': 'a'}")]
    [InlineData("timestamp('2024-01-01T00:00:00+01:00') + duration('1h1ns') == timestamp('2024-01-01T00:00:00.000000001Z')")]
    [InlineData("quantity('1.5Gi').isGreaterThan(quantity('1500M')) && url('https://a:1/b').getPort() == '1'")]
    [InlineData("cidr('10.0.0.0/8').containsCIDR('10.1.0.0/16') && !cidr('10.0.0.0/16').containsCIDR('10.0.0.0/8') && !isIP('1.2')")]
    [InlineData("!'a\\n'.matches('^a$') && !'٣'.matches('\\\\d') && '😀'.matches('^.$') && 'a1b22'.findAll('[0-9]+') == ['1', '22']")]
    [InlineData("!text.matches('^(a+)+b$')")] // backtracking would never end
    [InlineData("[duration('1s')].filter(d, false).sum() < duration('1s')")]
    [InlineData("items.all(n, n >= 0) && items.sum() == 1999000")]
    [InlineData("dyn({'a': 1}).orValue({}).a == 1 && dyn('a').or(optional.of('b')) == dyn('a')")]
    [InlineData("[items.filter(n, n < 520)].all(keys, keys.all(a, keys.exists_one(b, a == b)))")]
    [InlineData("items.all(a, size(text) > 0 && text != 'b' && dyn(text) == text)")]
    [InlineData("'a😀'.replace('', '-') == '-a-😀-' && 'aaa'.replace('a', 'b', 2) == 'bba' && 'a😀b'.split('', 2) == ['a', '😀b']")]
    [InlineData("(text + 'b').indexOf(text.substring(500) + 'b') == 500 && ('b' + text).lastIndexOf('b' + text.substring(500)) == 0")]
    [InlineData("items.all(a, a >= 200 || size(text + text) > 0) && items.all(a, a in items)")]
    [InlineData("'a'.indexOf('a', 3) == -1 && 'ab'.lastIndexOf('b', 2) == -1 && 'ab'.indexOf('', 5) == 5")]
    [InlineData("url('//a/b').getHost() == 'a' && url('a://%C3%A9').getHost() == 'é' && !isURL('a://[::1]x/') && !isURL('a://a%41/')")]
    [InlineData("'ς'.matches('(?i)σ') && 'σ'.matches('(?i)ς') && 'a{01}'.matches('^a{01}$')")]
    public void It_is_true(string source) => Assert.Equal(true, Evaluate(source));

    [Theory]
    [InlineData("items.all(a, items.all(b, a + b >= 0))")]
    [InlineData("items.all(a, sets.contains(items, items))")]
    [InlineData("items.all(a, string(text) + string(text) != '')")]
    [InlineData("items.all(a, text.matches('^a'))")]
    [InlineData("items.all(a, !items.exists(b, a + b < 0))")]
    public void It_is_stopped_by_its_cost(string source) => Assert.Equal(CelProgram.TooCostly, Evaluate(source));

    [Fact]
    public void Optionals_cannot_be_nested_without_end()
    {
        object nested = 1L;
        Assert.Throws<LimitExceededException>(() =>
        {
            for (var depth = 0; depth < 1_000; depth++) nested = new CelOptional(nested);
        });
    }

    [Theory]
    [InlineData("(", "1", ")")]
    [InlineData("[", "1", "]")]
    [InlineData("", "1", "+1")]
    [InlineData("", "text", ".a")]
    [InlineData("true?1:", "1", "")]
    public void Deep_nesting_does_not_compile(string before, string middle, string after)
    {
        var source = string.Concat(Enumerable.Repeat(before, 10_000)) + middle + string.Concat(Enumerable.Repeat(after, 10_000));
        Assert.EndsWith("nested over 250 levels deep", Compile(source).Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("1 +\n nope", "2:2: undeclared reference to 'nope' (in container '')")]
    [InlineData("1 == 'a'", "1:3: found no matching overload for '_==_' applied to '(int, string)'")]
    [InlineData("text.matches('((a{1000}){1000}){1000}')", "1:14: invalid matches argument")]
    [InlineData("'a", "1:1: Syntax error: a string is not closed")]
    public void A_compile_error_says_where_and_why(string source, string error) =>
        Assert.Equal($"compilation failed: ERROR: <input>:{error}", Compile(source).Error);

    [Theory, InlineData("math.greatest(1, 2) == 2", "greatest"), InlineData("items.sortBy(n, -n)[0] == 1", "sortBy")]
    public void A_missing_function_is_named(string source, string name) => Assert.Equal(name, Compile(source).MissingFunction);

    [Fact]
    public void Damaged_expressions_give_errors_and_never_throw()
    {
        string[] sources =
        [
            "'a\\u00e9'.matches('^(?i:[a-c\\\\d]{1,2}|\\\\pL)+\\\\x41$') || has({'a': [1u, 2.5e1, b'\\xff']}.a)",
            "'%.2f %x'.format([1.5, 'a']).substring(1, 3).split('', 2).map(s, s.charAt(0))[?1].orValue('')",
            "timestamp('2024-01-01T00:00:00.5+01:00').getHours('-02:30') + duration('1.5h').getMinutes() + quantity('1e3').asInteger()",
            "url('a://u@[::1]:8/%41?a=%42#f').getHostname() + string(cidr('::1/64').masked()) + format.named('uri').value().validate('')",
        ];
        var random = new Random(1);
        var results = Enumerable.Range(0, 4_000).Select(_ =>
        {
            var source = sources[random.Next(sources.Length)];
            var at = random.Next(source.Length);
            return Evaluate(source.Remove(at, 1).Insert(at, source.Substring(random.Next(source.Length), random.Next(2))));
        });
        Assert.InRange(results.Count(result => result is CelError), 1, 3_999);
    }

    internal static CostBudget NewBudget() =>
        new(CostBudget.PerObject, new Meter(TimeSpan.FromHours(1), Meter.MaxBytes, CancellationToken.None));

    static CelProgram Compile(string source) => new(source, Variables.ToDictionary(one => one.Key, _ => CelType.Dyn));

    static object Evaluate(string source) => Compile(source).Evaluate(Variables.GetValueOrDefault, NewBudget());
}
