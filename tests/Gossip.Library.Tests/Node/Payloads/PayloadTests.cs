using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Gossip.Node.Queues;

namespace Gossip.Node.Tests.Payloads;

public sealed class DefaultPayloadTests() : PayloadTests(null);

public sealed class GeneratedPayloadTests() : PayloadTests(GeneratedJson.Default.Options);

public sealed class WebPayloadTests()
    : PayloadTests(new(JsonSerializerDefaults.Web) { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault });

public abstract class PayloadTests(JsonSerializerOptions? options)
{
    readonly QueueJson json = new(options);

    /// <summary>The plain serializer, with which release 0.2.0 stored values.</summary>
    readonly JsonSerializerOptions plain =
        new(options ?? new() { IncludeFields = true }) { TypeInfoResolver = new DefaultJsonTypeInfoResolver() };

    [Fact]
    public void Get_only_members_arrive_in_place_of_their_initial_content()
    {
        var sent = new Basket("ann") { Lines = { 40, 2 }, Tags = { "gift" }, Codes = { "a" }, Counts = { ["b"] = 1 } };
        sent.Codes.Remove("first");
        sent.Settings.Retries = 0;
        sent.Settings.Region = null;
        sent.Undo.Push(1);
        sent.Undo.Push(2);

        var arrived = Send(sent);

        Assert.Equivalent(sent, arrived, strict: true);
        Assert.Equal(2, arrived.Undo.Peek());
        Assert.True(arrived.Codes.Contains("A") && arrived.Counts.ContainsKey("B"));
    }

    [Fact]
    public void Private_setters_readonly_fields_and_views_of_private_lists_arrive()
    {
        var sent = Order.Of(7);
        sent.Note = "rush";
        sent.Add(42);

        Assert.Equivalent(sent, Send(sent), strict: true);
        var changed = Send(sent);
        changed.Add(50);
        Assert.Equal(50, changed.Largest); // A cache arrives empty.
    }

    [Fact]
    public void Structs_tuples_and_stacks_arrive()
    {
        Assert.Equal(new Money(42), Send<Money?>(new Money(42)));
        Assert.Null(Send<Money?>(null));
        Assert.Equal(("a", 42), Send(("a", 42)));
        Assert.Equal((1, 2, 3, 4, 5, 6, 7, 8), Send((1, 2, 3, 4, 5, 6, 7, 8)));
        Assert.Equal(Tuple.Create(1, KeyValuePair.Create("a", 2)), Send(Tuple.Create(1, KeyValuePair.Create("a", 2))));
        Assert.Equal([2, 1], Send(new ConcurrentStack<int>([1, 2])).ToArray());
        Assert.Equal([2, 1], Send(new[] { ImmutableStack.Create(1, 2) })[0].ToArray());
    }

    [Fact]
    public void An_undeclared_derived_type_fails_the_write()
    {
        Rejects<Payment>(new Card(42), "lose its type, Amount. Add [JsonDerivedType(typeof(Card), \"Card\")] to Payment");
        Rejects<IPayment>(new Cash(), "is a Cash");
        Rejects<Pet>(new Cat(9), "Lives");
        Rejects(new Box<Payment[]>([new Payment(), new Card(42)]), "Box.Content[1] is a Card");
        Rejects(new Dictionary<string, Payment> { ["a"] = new Cash() }, "is a Cash");
        Rejects(new Box<object>(new Card(42)), "Box.Content is declared as object");
    }

    [Fact]
    public void A_declared_derived_type_arrives_whichever_type_the_call_names()
    {
        Assert.Equal(new Dog(3), Send<Pet>(new Dog(3)));
        Assert.Equal(new Dog(3), Send(new Dog(3)));
        Assert.Equal(new Fish(), json.Read<Pet>(json.Write(new Fish())));
        Assert.Equal(new Dog(3), json.Read<Dog>(JsonSerializer.SerializeToUtf8Bytes(new Dog(3), plain)));
        CannotRead<Dog>(new Fish(), "written as a Fish");
    }

    [Fact]
    public void Data_that_is_not_public_fails_the_write()
    {
        var counter = Send(new Counter());
        counter.Increment();
        Rejects(counter, "Counter.count");
        var letter = Send(new Letter());
        letter.Write("hello");
        Rejects(letter, "Letter.body");
        var ledger = Send(new Ledger());
        ledger.Add(42);
        Rejects(new[] { ledger }, "[0].Entries");
        Rejects(new Letter { Priority = 1 }, "Letter.Priority");
        Rejects(new Paged { Total = 9 }, "Paged.Total");
        Rejects<List<int>>(new Paged { Total = 9 }, "List.Total");
        Rejects(new Box<BigInteger>(42), "Box.Content is a BigInteger");
        Rejects(new Box<StringBuilder>(new("text")), "Box.Content is a StringBuilder");
    }

    [Fact]
    public void A_member_that_the_reader_has_no_place_for_fails_the_read()
    {
        CannotRead<Invoice>(new { Sum = 42, Fax = "" }, "Invoice.Sum");
        CannotRead<Payment>(new Card(42), "Payment.Amount");
        CannotRead<Box<Card[]>>(new { Content = new[] { new { Amount = 1, Tip = 2 } } }, "Box.Content[0].Tip");
        CannotRead<Ledger>(new { Entries = Enumerable.Range(1, 2) }, "Ledger.Entries");
        CannotRead<Price>(new Price(42), "parameter 'cents'");
        CannotRead<Settings>(new JsonObject { ["Attempts"] = 0 }, "Settings.Attempts");
        CannotRead<Card>(new JsonObject { ["Amount"] = 1, ["_amount"] = 2 }, "Card._amount");
    }

    [Fact]
    public void A_value_that_its_reader_could_not_create_fails_the_write()
    {
        NotReadBack(new Price(42), "parameter 'cents'");
        Assert.Equal([1], Send(new Box<IReadOnlySet<int>>(new HashSet<int> { 1 })).Content);
        NotReadBack(new Box<ConcurrentBag<int>[]>([[1]]), "ConcurrentBag");
        NotReadBack(new Box<System.Net.Mail.MailAddress>(new("ann@example.com")), "MailAddress");
        Assert.Null(Send(new Box<Price?>(null)).Content);
        Assert.All([typeof(Basket), typeof(Pet[]), typeof((int, Money?))], type => Assert.False(json.HasUnreadablePart(type)));

        void NotReadBack<T>(T value, string cause)
        {
            Assert.Contains(cause, Assert.Throws<NotSupportedException>(() => json.Write(value, typeof(T))).Message);
            Assert.True(json.HasUnreadablePart(typeof(T)));
            Assert.Equal(JsonSerializer.SerializeToUtf8Bytes(value, plain), json.Write(value, typeof(JsonElement)));
        }
    }

    [Fact]
    public void Another_spelling_arrives() => Assert.Equal(
        new Box<Invoice>(new Invoice(42, "é")), json.Read<Box<Invoice>>(json.Write(new { content = new { FAX = "é", to_tal = 42 } })));

    [Fact]
    public void Caches_and_computed_or_ignored_members_are_no_loss()
    {
        var sent = new Search("a b") { Password = "secret" };
        _ = (sent.Matches("a"), sent.Split(), sent.Hash());

        var arrived = Send(sent);

        Assert.Equal("A B (3)", arrived.Title);
        Assert.Null(arrived.Password);
        Assert.Equal(new Login("ann", null), Send(new Login("ann", "secret")));
    }

    [Fact]
    public void Untyped_values_converters_and_references_work_as_usual()
    {
        Assert.Equal(new Card(42), json.Read<Card>(json.Write<object>(new Card(42))));
        Assert.Equal("42", Send(new Dictionary<string, object> { ["a"] = 42, ["b"] = new { C = 1 } })["a"].ToString());
        var custom = new QueueJson(
            new(options ?? new()) { Converters = { new CardConverter() }, ReferenceHandler = ReferenceHandler.Preserve });
        Assert.Equal(new Card(42), custom.Read<Payment>(custom.Write<Payment>(new Card(42))));
        var loop = new Link();
        loop.Next.Add(loop);
        var arrived = custom.Read<Link>(custom.Write(loop));
        Assert.Same(arrived, arrived.Next[0]);
    }

    [Fact]
    public void The_format_is_that_of_the_plain_serializer()
    {
        var stored = JsonSerializer.SerializeToUtf8Bytes(new Basket("ann") { Lines = { 42 } }, plain);

        Assert.Equal(JsonSerializer.SerializeToUtf8Bytes(new Invoice(1, "a"), plain), json.Write(new Invoice(1, "a")));
        Assert.Equal([42], json.Read<Basket>(stored).Lines);
    }

    [Fact]
    public void The_recipes_for_changing_a_type_work()
    {
        var old = new Invoice(42, "555");
        var stored = json.Write(old);

        Assert.Equal(new Added(42, "555", "EUR"), json.Read<Added>(stored));
        Assert.Equal(old, json.Read<Invoice>(json.Write(new Added(42, "555", ""))));
        CannotRead<Invoice>(new Added(42, "555", "USD"), "Invoice.Currency");
        Assert.Equal(new Renamed(42, "555"), json.Read<Renamed>(stored));
        Assert.Equal(old, json.Read<Invoice>(json.Write(new Renamed(42, "555"))));
        Assert.Equal(new Removed(42), json.Read<Removed>(stored));
        Assert.Equal(4200, Send(json.Read<Converted>(stored)).Cents);
        Assert.Equal(old, json.Read<Invoice>(json.Write(json.Read<Extensible>(stored))));
    }

    T Send<T>(T value) => json.Read<T>(json.Write(value, typeof(T)));

    void Rejects<T>(T value, string message) =>
        Assert.Contains(message, Assert.Throws<NotSupportedException>(() => json.Write(value)).Message, StringComparison.Ordinal);

    void CannotRead<T>(object value, string message)
    {
        var written = json.Write(value);
        Assert.Contains(message, Assert.Throws<JsonException>(() => json.Read<T>(written)).Message, StringComparison.OrdinalIgnoreCase);
    }

    sealed record Added(int Total, string Fax, string Currency = "EUR");

    sealed record Renamed([property: JsonPropertyName("Total")] int Amount, string Fax);

    [JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Skip)]
    sealed record Removed(int Total);

    sealed record Converted(string Fax)
    {
        public long Cents { get; set; }
        public int Total { set => Cents = value * 100L; }
    }

    sealed record Extensible(int Total)
    {
        [JsonExtensionData]
        public Dictionary<string, JsonElement>? Rest { get; set; }
    }
}
