using System.Text.Json.Nodes;
using FsCheck.Xunit;
using Gossip.Kubernetes.Applying;
using k8s.Models;

namespace Gossip.Kubernetes.Tests.Applying;

public class OwnedFieldsTests
{
    static readonly Shape Pod = new(typeof(V1PodSpec));

    static JsonNode Json(string text) => JsonNode.Parse(text)!;

    [Theory]
    [InlineData("""{"containers":[{"name":"a","image":"i"}]}""",
        """{"f:containers":{"k:{\"name\":\"a\"}":{".":{},"f:image":{},"f:name":{}}}}""")]
    [InlineData("""{"tolerations":[{"key":"a"}],"nodeSelector":{"a":"b"}}""", """{"f:nodeSelector":{},"f:tolerations":{}}""")]
    public void Fields_are_written_as_Kubernetes_does(string document, string fields)
    {
        var set = OwnedFields.Of(Json(document), Pod);
        Assert.Equal(fields,
            set.ToJson().ToJsonString(new() { Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping }));
        Assert.Equal(set.ToJson().ToJsonString(), FieldSet.Read(set.ToJson()).ToJson().ToJsonString());
    }

    [Theory]
    [InlineData("a b", "new", "a b new")]
    [InlineData("a b c", "new b", "a new b c")]
    [InlineData("a b c", "b new", "a b c new")]
    public void A_new_item_follows_those_of_other_managers(string live, string applied, string expected)
    {
        static JsonNode Spec(string names) =>
            Json($$"""{"containers":[{{string.Join(',', names.Split(' ').Select(name => $"{{\"name\":\"{name}\"}}"))}}]}""");
        Assert.Equal(Spec(expected).ToJsonString(), OwnedFields.Merge(Spec(live), Spec(applied), Pod).ToJsonString());
    }

    [Fact]
    public void A_map_that_is_applied_empty_stays_when_its_last_field_goes()
    {
        var live = Json("""{"volumes":[{"name":"v","emptyDir":{"sizeLimit":"1Gi"}}]}""");
        var applied = Json("""{"volumes":[{"name":"v","emptyDir":{}}]}""");
        var wanted = OwnedFields.Of(applied, Pod);

        OwnedFields.Remove(live, OwnedFields.Of(live, Pod).Without(wanted), wanted, Pod);

        Assert.Equal(applied.ToJsonString(), live.ToJsonString());
    }

    [Fact]
    public void Items_are_merged_by_their_keys_in_the_order_of_who_applies()
    {
        var merged = OwnedFields.Merge(
            Json("""{"containers":[{"name":"other","image":"o"},{"name":"a","image":"1","tty":true},{"name":"b"}]}"""),
            Json("""{"containers":[{"name":"b"},{"name":"a","image":"2"},{"name":"new"}]}"""), Pod);
        Assert.Equal(
            """{"containers":[{"name":"other","image":"o"},{"name":"b"},{"name":"a","image":"2","tty":true},{"name":"new"}]}""",
            merged.ToJsonString());
    }

    /// <summary>
    /// Of any two documents: what the second one changes, laid over the first, gives the second; and nothing differs from itself.
    /// </summary>
    [Property(MaxTest = 300)]
    public void What_differs_is_found_and_nothing_else(byte[] one, byte[] other)
    {
        var (before, after) = (Document(one), Document(other));
        var (changed, gone) = OwnedFields.Compare(before, after, Pod);
        var merged = OwnedFields.Merge(before, after, Pod);
        OwnedFields.Remove(merged, gone, OwnedFields.Of(after, Pod), Pod);
        Assert.True(OwnedFields.Compare(merged, after, Pod) is { Changed.IsEmpty: true, Gone.IsEmpty: true },
            $"{before} -> {after}: {merged}");
        Assert.Equal(JsonNode.DeepEquals(before, after), changed.IsEmpty && gone.IsEmpty);
    }

    /// <summary>Containers and plain fields, by few names, so that documents share some.</summary>
    static JsonObject Document(byte[] bytes)
    {
        var (root, containers) = (new JsonObject(), new SortedDictionary<string, JsonNode>(StringComparer.Ordinal));
        foreach (var one in bytes)
        {
            if (one % 4 == 0) root[$"x{one / 4 % 3}"] = new JsonObject { [$"y{one / 16 % 2}"] = one / 64 };
            else containers[$"c{one % 4}"] = new JsonObject { ["name"] = $"c{one % 4}", [$"z{one / 16 % 2}"] = one / 64 };
        }
        if (containers.Count > 0) root["containers"] = new JsonArray([.. containers.Values]);
        return root;
    }
}
