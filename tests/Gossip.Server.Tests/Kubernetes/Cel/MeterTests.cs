using Gossip.Kubernetes.Cel;
using Gossip.Kubernetes.Cel.Values;

namespace Gossip.Kubernetes.Tests.Cel;

/// <summary>Whatever an expression does, it ends soon after its deadline and holds little more than its bytes.</summary>
public sealed class MeterTests
{
    const long Bytes = 8 << 20;

    static readonly TimeSpan Deadline = TimeSpan.FromMilliseconds(10);

    /// <summary>CPU time. It is far more than any step or collection takes, and far less than a loop without a check.</summary>
    static readonly TimeSpan MaxOverrun = TimeSpan.FromSeconds(3);

    static readonly Dictionary<string, object> Variables = new()
    {
        ["text"] = new string('a', 150_000),
        ["near"] = $"{new string('a', 40_000)}b{new string('a', 40_000)}",
        ["odd"] = $"/{Repeat("é%41\"😀&k=(", 10_000)}?{string.Join('&', Enumerable.Range(0, 9_000))}",
        ["items"] = new CelList([.. Enumerable.Range(0, 3_000).Select(item => (object)(long)item)]),
    };

    /// <summary>For each type, the forms that make it. A type's name in angle brackets stands for any of its forms.</summary>
    static readonly Dictionary<string, string[]> Forms = new()
    {
        ["text"] =
        [
            "text", "near", "odd", "''", "'a'", "(<text> + <text>)", "<text>.replace(<text>, <text>)", "<list>.map(x, <text>).join(<text>)",
            "'%s %X'.format([<any>, <text>])", "strings.quote(<text>)", "<text>.reverse()", "<text>.find(<pattern>)",
            "url('/' + <text>).getEscapedPath()", "[<text>]" + Repeat(".map(s, s + s)", 4) + "[0]", "string(bytes(<text>))",
        ],
        ["pattern"] =
        [
            "'(a?){1000}b'", "'a*b|'", "'(?i)' + <text>", "'[' + <text> + ']{1000}b'", "'(' + <text> + '){1000}'",
            "<text>.replace('a', '[ab]')",
        ],
        ["list"] =
        [
            "items", "(<list> + <list>)", "<text>.split(<text>)", "<text>.findAll(<pattern>)", "<list>.map(x, <any>)",
            "<list>.filter(x, <bool>)", "[<list>]" + Repeat(".map(l, l + l)", 16) + "[0]", "[<any>]" + Repeat(".map(l, [l, l])", 40),
        ],
        ["map"] = ["<list>.transformMap(i, x, <any>)", "<list>.transformMapEntry(i, x, {i: <any>})", "url('/?' + <text>).getQuery()"],
        ["bool"] =
        [
            "true", "<list>.all(x, <bool>)", "<list>.exists_one(x, <bool>)", "<map>.exists(k, <bool>)", "dyn(<any>) == <any>",
            "<text>.indexOf(<text>) > 0", "<text>.lastIndexOf(<text>) > 0", "<text>.matches(<pattern>)", "dyn(<any>) in <list>",
            "dyn(<list>).isSorted()", "dyn({'a': true})[<any>]", "isIP(<text>) || ip(<text>).family() == 4", "isURL(<text>)",
            "sets.contains(dyn(<list>), <list>)", "format.dns1123Subdomain().validate(<text>).hasValue()",
        ],
        ["any"] = ["<text>", "<list>", "<map>", "(<bool>)", "optional.of(<any>)"],
    };

    [Theory, InlineData(1), InlineData(2), InlineData(3)]
    public void A_random_expression_keeps_to_its_time_and_memory(int seed)
    {
        var random = new Random(seed);
        var problems = new HashSet<string>();
        var count = 0;
        while (count < 150)
        {
            var program = Compile(Expand("<any>", random, depth: 5));
            if (program.Error is not null) continue;
            count++;
            var meter = new Meter(Deadline, Bytes, CancellationToken.None);
            program.Evaluate(Variables.GetValueOrDefault, new(CostBudget.PerObject, meter));

            Assert.True(meter.Peak <= 2 * Bytes, $"{meter.Peak} bytes for {program.Source}");
            Assert.True(meter.Elapsed <= Deadline + MaxOverrun, $"{meter.Elapsed} for {program.Source}");
            problems.Add(meter.Problem ?? "");
        }
        Assert.Contains(Meter.TooSlow, problems);
        Assert.Contains(Meter.TooLarge, problems);
    }

    [Theory]
    [InlineData("items.all(a, text.indexOf(near) < 0)")]
    [InlineData("items.all(a, text.lastIndexOf(near) < 0)")]
    [InlineData("text.matches('(a?){1000}b')")]
    [InlineData("items.exists_one(a, items.exists_one(b, [1, 2, 3].exists_one(c, true)))")]
    public void It_is_stopped_by_its_time(string source) => Assert.Equal(new CelError(Meter.TooSlow), Evaluate(source, Deadline));

    [Theory]
    [InlineData("items.map(a, text.reverse())")]
    [InlineData("text.replace('a', text)")]
    [InlineData("items.map(a, text).join()")]
    [InlineData("'%s'.format([items.map(a, text)])")]
    [InlineData("'b'.matches(text.replace('a', '[a]'))")]
    public void It_is_stopped_by_its_memory(string source) => Assert.Equal(new CelError(Meter.TooLarge), Evaluate(source));

    [Theory]
    [InlineData("items.all(a, a > 200 || text.reverse() == text)")]
    [InlineData("items.exists(a, a < 50 && {'a': true}[near] || a == 50)")]
    [InlineData("items.map(a, items + items + items + items).size() == 3000")]
    [InlineData("items.map(a, a < 100 ? text.reverse().substring(0, 1) : '').join().size() == 100")]
    [InlineData("[items.filter(n, n < 600).map(n, {'a': [n]})].all(maps, sets.contains(maps, maps))")]
    public void Garbage_does_not_count(string source) => Assert.Equal(true, Evaluate(source));

    [Fact]
    public void Comparing_a_value_that_doubles_at_each_step_is_stopped()
    {
        var doubled = "[1]" + Repeat(".map(x, [x, x])", 60);
        Assert.Equal(new CelError(Meter.TooSlow), Evaluate($"{doubled} == {doubled}", Deadline));
    }

    [Fact]
    public void It_ends_with_its_request()
    {
        using var request = new CancellationTokenSource();
        var reads = 0;
        var budget = new CostBudget(CostBudget.PerObject, new Meter(TimeSpan.FromHours(1), Bytes, request.Token));

        Assert.Throws<OperationCanceledException>(() => Compile("items.all(a, text != '')").Evaluate(Read, budget));
        Assert.Equal(10, reads);

        object Read(string name)
        {
            if (++reads == 10) request.Cancel();
            return Variables[name];
        }
    }

    static string Expand(string form, Random random, int depth)
    {
        var start = form.IndexOf('<');
        var type = Forms.Keys.FirstOrDefault(name => start >= 0 && form.AsSpan(start).StartsWith($"<{name}>"));
        if (type is null) return form;
        var choice = Forms[type][depth > 0 ? random.Next(Forms[type].Length) : 0];
        return form[..start] + Expand(choice, random, depth - 1) + Expand(form[(start + type.Length + 2)..], random, depth);
    }

    static string Repeat(string text, int count) => string.Concat(Enumerable.Repeat(text, count));

    static CelProgram Compile(string source) => new(source, Variables.ToDictionary(one => one.Key, _ => CelType.Dyn));

    static object Evaluate(string source, TimeSpan? time = null) => Compile(source).Evaluate(
        Variables.GetValueOrDefault, new(CostBudget.PerObject, new Meter(time ?? TimeSpan.FromHours(1), Bytes, CancellationToken.None)));
}
