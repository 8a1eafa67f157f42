using System.Globalization;
using Gossip.Kubernetes.Cel;
using Gossip.Kubernetes.Cel.Syntax;
using Gossip.Kubernetes.Cel.Values;

namespace Gossip.Kubernetes.Tests.Cel;

/// <summary>The language's own conformance tests, from GOSSIP_CEL.</summary>
[SystemTest]
public sealed class CelSpecTests
{
    [Fact]
    public void Every_test_passes_that_needs_nothing_which_Kubernetes_lacks()
    {
        var files = Directory.GetFiles(Path.Combine(ThirdPartyData.Cel.FindOrSkip(), "cel-spec", "tests", "simple", "testdata"));
        var tests = files.SelectMany(file => TextProto.Parse(File.ReadAllText(file)).All("section"))
            .SelectMany(section => section.All("test")).Where(IsPossibleInKubernetes).ToArray();

        var failures = tests.Select(test => (Test: test, Result: Evaluate(test))).Where(run => !IsExpected(run.Test, run.Result))
            .Select(run => $"{run.Test["name"]!.Text}: {run.Test["expr"]!.Text} is {run.Result}");

        Assert.Equal("", string.Join('\n', failures));
        Assert.Equal(1341, tests.Length);
    }

    /// <summary>Rules have no protobuf messages, and no variables with dots in their names.</summary>
    static bool IsPossibleInKubernetes(TextProto test) => !Mentions(test, "TestAllTypes") && !Mentions(test, "object_value")
        && !(Mentions(test, "google.protobuf") && test["expr"]!.Text.Contains('{'))
        && !test.All("bindings").Any(binding => binding["key"]!.Text.Contains('.'));

    static bool Mentions(TextProto node, string text) =>
        node.Text.Contains(text, StringComparison.Ordinal) || node.Fields.Any(field => field.Name == text || Mentions(field.Value, text));

    static object Evaluate(TextProto test)
    {
        var variables = test.All("bindings").ToDictionary(one => one["key"]!.Text, one => ValueOf(one["value"]!["value"]!));
        var budget = CelProgramTests.NewBudget();
        var source = test["expr"]!.Text;
        return test["disable_check"] is null
            ? new CelProgram(source, variables.ToDictionary(one => one.Key, _ => CelType.Dyn)).Evaluate(variables.GetValueOrDefault, budget)
            : new Evaluator(variables.GetValueOrDefault, budget).Evaluate(Parser.Parse(source));
    }

    /// <summary>For an index past the end, Kubernetes 1.32 gives -1 where the specification has an error.</summary>
    static bool IsExpected(TextProto test, object result) =>
        test["name"]!.Text is "indexof_out_of_range" or "lastindexof_out_of_range" ? result is true
        : test["eval_error"] is not null ? result is CelError
        : IsSame(test["value"] is { } value ? ValueOf(value) : true, result);

    /// <summary>Stricter than CEL's equality: the types must be the same too.</summary>
    static bool IsSame(object expected, object? actual) => (expected, actual) switch
    {
        (byte[] one, byte[] other) => one.SequenceEqual(other),
        (CelList one, CelList other) => one.Count == other.Count && one.Items.Zip(other.Items, IsSame).All(same => same),
        (CelMap one, CelMap other) => one.Count == other.Count && one.Keys.All(key => IsSame(one.Find(key)!, other.Find(key))),
        _ => expected.Equals(actual),
    };

    static object ValueOf(TextProto value)
    {
        var (kind, content) = value.Fields.Single();
        var map = new BuiltMap();
        foreach (var entry in content.All("entries")) map.Add(ValueOf(entry["key"]!), ValueOf(entry["value"]!));
        return kind switch
        {
            "int64_value" => long.Parse(content.Text, CultureInfo.InvariantCulture),
            "uint64_value" => ulong.Parse(content.Text, CultureInfo.InvariantCulture),
            "double_value" => double.Parse(content.Text.Replace("inf", "Infinity"), CultureInfo.InvariantCulture),
            "bool_value" => content.Text == "true",
            "string_value" => content.Text,
            "bytes_value" => content.Bytes,
            "null_value" => CelNull.Value,
            "type_value" => CelType.Named(content.Text)!,
            "list_value" => new CelList([.. content.All("values").Select(ValueOf)]),
            _ => map,
        };
    }
}
