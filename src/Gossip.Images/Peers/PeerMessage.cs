using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace Gossip.Images.Peers;

/// <summary>What one image store says to another. The numbers are on the wire.</summary>
enum PeerVerb
{
    /// <summary>The request cannot be served. From a downloader to its tracker: the source that it was given failed.</summary>
    Failed = 0,

    /// <summary>The request has been served. From a downloader to its tracker: it holds the blob now.</summary>
    Done = 1,

    /// <summary>The node has too many sessions. Try again in a moment.</summary>
    Busy = 2,

    /// <summary>Asks for a blob. <see cref="Done"/> with the size, and then the bytes, is the response.</summary>
    Get = 3,

    /// <summary>The blob that the node sent had another digest, so it checks its copy.</summary>
    Verify = 4,

    /// <summary>Asks a blob's tracker for a source. It sends <see cref="Source"/> when there is one, and again after a failure.</summary>
    Track = 5,

    Source = 6,

    /// <summary>
    /// Asks the node to hold a pushed manifest and its blobs. It sends <see cref="Done"/> when it has them. If the other side then sends
    /// <see cref="Done"/>, it sends it once more when it also has the records of the manifest and the tags.
    /// </summary>
    Hold = 7,
}

sealed record PeerMessage(PeerVerb Verb)
{
    public static readonly PeerMessage Done = new(PeerVerb.Done);

    /// <summary>The sender of a request; in <see cref="PeerVerb.Source"/>, the node to copy from.</summary>
    public string? Node { get; init; }

    /// <summary>In <see cref="PeerVerb.Track"/>: the request is to the tracker of this zone, and not to the cluster's.</summary>
    public string? Zone { get; init; }

    public string? Registry { get; init; }
    public string? Repository { get; init; }
    public string? Digest { get; init; }
    public long Size { get; init; }
    public ImmutableArray<string>? Tags { get; init; }
    public string? Error { get; init; }

    public static PeerMessage Failure(string error) => new(PeerVerb.Failed) { Error = error };
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault)]
[JsonSerializable(typeof(PeerMessage))]
sealed partial class PeerJson : JsonSerializerContext;
