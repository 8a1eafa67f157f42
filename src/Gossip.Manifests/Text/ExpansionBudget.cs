using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Gossip.Kubernetes.Manifests;

/// <summary>Bounds what an input expands to. Code that repeats a value pays for it here, before it makes the copy.</summary>
sealed class ExpansionBudget(long maxBytes = ExpansionBudget.CommandBytes)
{
    /// <summary>For all files of one command, and for one request to the API.</summary>
    public const int CommandBytes = 16 << 20, RequestBytes = 4 << 20;

    /// <summary>What a value takes in memory besides its text, so that many small values count too.</summary>
    public const int ValueBytes = 64;

    long spent;

    /// <summary>For a message.</summary>
    public string Limit => $"{maxBytes >> 20} MiB (each value counts as its text and {ValueBytes} bytes)";

    /// <returns>False once the budget is exceeded, and from then on.</returns>
    public bool TrySpend(long bytes) => (spent += bytes) <= maxBytes;

    /// <exception cref="BudgetExceededException">With an error at this key of this file.</exception>
    public void Spend(long bytes, string file, Position at, string key)
    {
        if (TrySpend(bytes)) return;
        throw new BudgetExceededException(new ManifestFault(file, 0, at, "", Names.Shorten(key), FaultReason.TooLarge,
            $"makes the input expand to over {Limit}: repeat less, or apply it in parts"));
    }

    /// <summary>The UTF-8 bytes of a text in JSON, which writes most control characters with six.</summary>
    public static long SizeOf(string? text)
    {
        if (text is null) return 0;
        long size = Encoding.UTF8.GetByteCount(text);
        foreach (var c in text)
            if (char.IsControl(c) && c is not ('\n' or '\r' or '\t')) size += 5;
        return size;
    }

    public static long SizeOf(JsonNode? node) => ValueBytes + node switch
    {
        null => 0,
        JsonObject fields => fields.Sum(field => SizeOf(field.Key) + SizeOf(field.Value)),
        JsonArray items => items.Sum(SizeOf),
        _ => node.AsValue().TryGetValue(out JsonElement parsed) ? JsonMarshal.GetRawUtf8Value(parsed).Length : SizeOf(node.AsText()),
    };
}

/// <summary>Ends a conversion at once, because going on is what costs the time and memory.</summary>
sealed class BudgetExceededException(ManifestFault fault) : Exception(fault.ToString())
{
    public ManifestFault Fault => fault;
}
