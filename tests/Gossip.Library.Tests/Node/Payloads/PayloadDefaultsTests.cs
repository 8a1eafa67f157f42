using System.Text.Json;
using System.Text.Json.Serialization;
using Gossip.Node.Queues;

namespace Gossip.Node.Tests.Payloads;

/// <summary>Restoring a member must not change what the type's author left out, shares or computes.</summary>
public sealed class PayloadDefaultsTests
{
    readonly QueueJson json = new(null);

    [Fact]
    public void An_unset_struct_stays_omitted() => Assert.Equal("{}"u8.ToArray(), json.Write(new Patch()));

    [Fact]
    public void A_shared_initial_collection_is_left_alone()
    {
        var arrived = json.Read<Request>(json.Write(new { Tags = new[] { "a" }, Headers = new { Accept = "text" } }));

        Assert.Equal(("a", "text"), (Assert.Single(arrived.Tags), arrived.Headers["ACCEPT"]));
        Assert.Empty(new Request().Tags);
        Assert.Empty(new Request().Headers);
    }

    [Fact]
    public void A_computed_view_is_not_written_back_to_its_source()
    {
        var cart = new Cart();
        cart.Add(100);

        Assert.Contains("prices", Assert.Throws<NotSupportedException>(() => json.Write(cart)).Message, StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public void Members_that_a_newer_host_has_left_at_their_defaults_are_accepted() => Assert.Equal(
        new Total(1), json.Read<Total>(json.Write(new { Sum = 1, A = Guid.Empty, B = TimeSpan.Zero, C = default(DateTime), D = 0.00m })));

    [Fact]
    public void An_untyped_payload_may_hold_objects() => Assert.Equal(
        new Total(1), json.Read<Dictionary<string, Total>>(json.Write(new Dictionary<string, object> { ["a"] = new Total(1) }))["a"]);

    sealed record Total(int Sum);

    sealed class Patch
    {
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public JsonElement Extra { get; set; }
    }

    sealed class Request
    {
        static readonly List<string> NoTags = [];
        static readonly Dictionary<string, string> NoHeaders = new(StringComparer.OrdinalIgnoreCase);

        public IReadOnlyList<string> Tags { get; } = NoTags;
        public IReadOnlyDictionary<string, string> Headers { get; } = NoHeaders;
    }

    sealed class Cart
    {
        readonly List<decimal> prices = [];

        public IEnumerable<decimal> Prices => prices.Select(price => price * 1.2m);

        public void Add(decimal price) => prices.Add(price);
    }
}
