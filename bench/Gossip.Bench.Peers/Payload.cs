namespace Gossip.Bench.Peers;

/// <summary>The text of an item or a value.</summary>
static class Payload
{
    public const int Bytes = 100;

    const string Alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

    /// <summary>Random, so that no system gains much by compression. JSON needs no escapes for it.</summary>
    public static string Next(int bytes = Bytes) => Random.Shared.GetString(Alphabet, bytes);
}
