using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.State;

/// <summary>From a stopping host: keep these copies. A <see cref="StateResponse"/> follows once they are on disk.</summary>
readonly record struct StateBundle(ulong Number, StatePage[] Pages) : IWireMessage<StateBundle>
{
    /// <summary>Pages are added until there are this many, or this many bytes of entries. With the last page, that fits a frame.</summary>
    public const int MaxPages = 1024, TargetBytes = 256 << 10;

    const int Fields = 2;

    public static MessageKind Kind => MessageKind.StateBundle;

    public static void Write(ref MessagePackWriter writer, in StateBundle message)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write(message.Number);
        writer.WriteArrayHeader(message.Pages.Length);
        foreach (var page in message.Pages) page.Write(ref writer);
    }

    public static StateBundle Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, nameof(StateBundle));
        var number = reader.ReadUInt64();
        var pages = new StatePage[Codec.ReadCount(ref reader, MaxPages, "state.pages")];
        for (var i = 0; i < pages.Length; i++) pages[i] = StatePage.Read(ref reader);
        Codec.SkipRest(ref reader, fields - Fields);
        return new StateBundle(number, pages);
    }
}

/// <summary>A frozen copy, or a part of a large one.</summary>
/// <param name="Sources">The sender's process, and its copy's <see cref="StateCopy.Sources"/>.</param>
sealed record StatePage(StateRequest Install, ulong[] Sources)
{
    public const int MaxSources = 8;

    const int Fields = 2;

    public void Write(ref MessagePackWriter writer)
    {
        writer.WriteArrayHeader(Fields);
        StateRequest.Write(ref writer, Install);
        WriteSources(ref writer, Sources);
    }

    public static StatePage Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, nameof(StatePage));
        var page = new StatePage(StateRequest.Read(ref reader), ReadSources(ref reader));
        Codec.SkipRest(ref reader, fields - Fields);
        return page;
    }

    public static void WriteSources(ref MessagePackWriter writer, ulong[] sources)
    {
        writer.WriteArrayHeader(sources.Length);
        foreach (var source in sources) writer.Write(source);
    }

    public static ulong[] ReadSources(ref MessagePackReader reader)
    {
        var sources = new ulong[Codec.ReadCount(ref reader, MaxSources, "state.sources")];
        for (var i = 0; i < sources.Length; i++) sources[i] = reader.ReadUInt64();
        return sources;
    }
}
