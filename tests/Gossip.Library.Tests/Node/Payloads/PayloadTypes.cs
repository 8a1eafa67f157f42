using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;

namespace Gossip.Node.Tests.Payloads;

sealed record Invoice(int Total, string Fax);
sealed record Login(string User, [property: JsonIgnore] string? Password);
sealed record Box<T>(T Content);

interface IPayment;
record Payment : IPayment;
sealed record Card(int Amount) : Payment;
sealed record Cash : Payment;

[JsonDerivedType(typeof(Dog), "dog")]
[JsonDerivedType(typeof(Fish), "fish")]
[JsonDerivedType(typeof(Cat))]
record Pet;
sealed record Dog(int Age) : Pet;
sealed record Fish : Pet;
sealed record Cat(int Lives) : Pet;

sealed record Basket(string Owner)
{
    public List<int> Lines { get; } = [];
    public List<string> Tags { get; } = ["new"];
    public HashSet<string> Codes { get; } = new(StringComparer.OrdinalIgnoreCase) { "first" };
    public Dictionary<string, int> Counts { get; } = new(StringComparer.OrdinalIgnoreCase);
    public Stack<int> Undo { get; } = new();
    public Settings Settings { get; } = new();
}

sealed class Settings
{
    public int Retries { get; set; } = 3;
    public string? Region { get; set; } = "eu";
    public string? Note { get; set; }
}

abstract class Entity
{
    public Guid Id { get; } = Guid.NewGuid();
    public int Version { get; private set; }

    protected void Touch() => Version++;
}

sealed class Order : Entity
{
    public readonly int Number;
    readonly List<int> lines = [];
    readonly HashSet<int> distinct = [];
    int sum;
    int? largest;

    Order() { }

    Order(int number) => Number = number;

    public string? Note { get; internal set; }
    public IReadOnlyList<int> Lines => lines.AsReadOnly();
    public IEnumerable<int> Distinct => distinct;
    public int Total => sum;
    public int Largest => largest ??= lines.Max();
    public ImmutableArray<int> Last { get; private set; } = [];

    public static Order Of(int number) => new(number);

    public void Add(int line)
    {
        lines.Add(line);
        distinct.Add(line);
        sum += line;
        Last = [line];
        Touch();
    }
}

readonly struct Money(int cents)
{
    public int Cents { get; } = cents;
}

sealed class Price(int cents)
{
    public int Amount { get; } = cents;
}

sealed class Counter
{
    int count;

    public string Name { get; set; } = "";

    public void Increment() => count++;
    public int Read() => count;
}

sealed class Letter
{
    string? body;

    public string To { get; set; } = "";
    internal int Priority { get; set; }

    public void Write(string text) => body = text;
    public string? Read() => body;
}

sealed class Ledger
{
    readonly List<int> items = [];

    public IReadOnlyList<int> Entries => items.AsReadOnly();

    public void Add(int entry) => items.Add(entry);
}

sealed class Paged : List<int>
{
    public int Total { get; set; }
}

/// <summary>Has everything that looks like hidden data, and is none.</summary>
sealed class Search(string pattern)
{
    readonly Lock gate = new();
    readonly Lazy<int> length = new(() => pattern.Length);
    readonly string upper = pattern.ToUpperInvariant();
    readonly Dictionary<string, bool> results = [];
    Regex? regex;
    string? title;
    string[]? words;
    int hash;

    public string Pattern { get; } = pattern;
    public ReadOnlyCollection<char> Letters { get; } = new([.. pattern]);
    public string Title => title ??= $"{upper} ({length.Value})";
    public string Nonce => $"{Pattern}{Guid.NewGuid()}";
    public Payment Price => new Card(Pattern.Length);
    public bool HasPassword => Password is not null;

    [JsonIgnore]
    public string? Password { get; set; }

    public string[] Split() => words ??= Pattern.Split(' ');
    public int Hash() => hash == 0 ? hash = Pattern.Length : hash;

    public bool Matches(string text)
    {
        lock (gate) return results[text] = (regex ??= new Regex(Pattern)).IsMatch(text);
    }
}

sealed class Link
{
    public List<Link> Next { get; set; } = [];
}

sealed class CardConverter : JsonConverter<Payment>
{
    public override Payment Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) => new Card(reader.GetInt32());

    public override void Write(Utf8JsonWriter writer, Payment value, JsonSerializerOptions options) =>
        writer.WriteNumberValue(((Card)value).Amount);
}

[JsonSerializable(typeof(Basket))]
[JsonSerializable(typeof(Order))]
[JsonSerializable(typeof(Money?))]
[JsonSerializable(typeof((string, int)))]
[JsonSerializable(typeof(Box<Payment[]>))]
[JsonSerializable(typeof(Pet))]
[JsonSerializable(typeof(Invoice))]
[JsonSerializable(typeof(Search))]
[JsonSerializable(typeof(Ledger))]
[JsonSerializable(typeof(Letter))]
[JsonSerializable(typeof(Login))]
sealed partial class GeneratedJson : JsonSerializerContext;
