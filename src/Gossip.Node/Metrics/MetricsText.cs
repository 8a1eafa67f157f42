using System.Buffers;
using System.Buffers.Text;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;

namespace Gossip.Node.Metrics;

/// <summary>
/// Writes Prometheus' text format 0.0.4 to a stream, a block at a time. A sample is <c>Series().Label(...).Value(...)</c>. Labels that
/// many samples share are encoded once, by <see cref="Encode"/>. Not thread-safe.
/// </summary>
sealed class MetricsText(Stream output) : IDisposable
{
    public const string ContentType = "text/plain; version=0.0.4; charset=utf-8";

    /// <summary>Small enough to stay in the processor's cache until it is compressed.</summary>
    const int Block = 48 << 10;

    /// <summary>The longest number, with the brace and the spaces around it.</summary>
    const int NumberBytes = 40;

    static readonly SearchValues<char> Escaped = SearchValues.Create("\\\"\n");

    byte[] buffer = ArrayPool<byte>.Shared.Rent(Block + Block / 3), name = [];
    int length;
    string? header;

    /// <summary>For the samples that follow; null lets Prometheus use the time of the scrape.</summary>
    public long? UnixMilliseconds { get; set; }

    /// <summary>Writes all samples of one family before the next, as the format demands.</summary>
    public async Task WriteAsync<T>(IEnumerable<MetricFamily<T>> families, IReadOnlyList<T> rows, CancellationToken cancel)
    {
        if (rows.Count == 0) return;
        foreach (var family in families)
        {
            Family(family.Name, family.Name.EndsWith("_total", StringComparison.Ordinal) ? "counter" : "gauge", family.Help);
            for (var next = 0; (next = WriteBlock(family, rows, next)) < rows.Count;) await FlushAsync(cancel).ConfigureAwait(false);
        }
    }

    /// <summary>Begins a family. One that gets no sample is left out.</summary>
    public void Family(string family, string type, string help)
    {
        header = $"# HELP {family} {help}\n# TYPE {family} {type}\n";
        Name(family);
    }

    /// <summary>For the samples of a histogram, whose names extend that of their family.</summary>
    public void Name(string series) => name = Encoding.ASCII.GetBytes(series);

    /// <param name="labels">As <see cref="Encode"/> returns them.</param>
    /// <param name="more">Further labels, in the same form.</param>
    public MetricsText Series(ReadOnlySpan<byte> labels = default, ReadOnlySpan<byte> more = default)
    {
        if (header is not null) AppendText(header);
        header = null;
        var free = Reserve(name.Length + labels.Length + more.Length + 3);
        name.CopyTo(free);
        var at = name.Length;
        free[at++] = (byte)'{';
        labels.CopyTo(free[at..]);
        at += labels.Length;
        if (!labels.IsEmpty && !more.IsEmpty) free[at++] = (byte)',';
        more.CopyTo(free[at..]);
        length += at + more.Length;
        return this;
    }

    /// <summary>Adds encoded labels to a series that has some already.</summary>
    public MetricsText With(ReadOnlySpan<byte> labels)
    {
        var free = Reserve(labels.Length + 1);
        free[0] = (byte)',';
        labels.CopyTo(free[1..]);
        length += labels.Length + 1;
        return this;
    }

    /// <param name="value">Any text.</param>
    public MetricsText Label(string label, string value)
    {
        if (value.AsSpan().ContainsAny(Escaped)) value = Escape(value);
        var free = Reserve(label.Length + 3 * value.Length + 4);
        var at = 0;
        if (buffer[length - 1] != '{') free[at++] = (byte)',';
        at += Encoding.ASCII.GetBytes(label, free[at..]);
        free[at++] = (byte)'=';
        free[at++] = (byte)'"';
        at += Encoding.UTF8.GetBytes(value, free[at..]);
        free[at++] = (byte)'"';
        length += at;
        return this;
    }

    public void Value(bool holds) => Value(holds ? 1 : 0);

    public void Value(double value)
    {
        Reserve(2 * NumberBytes);
        if (buffer[length - 1] == '{') length--;
        else buffer[length++] = (byte)'}';
        buffer[length++] = (byte)' ';
        if (value is 0 or 1) buffer[length++] = (byte)('0' + (int)value);
        else if (double.IsInteger(value) && Math.Abs(value) < 1L << 53) AppendNumber((long)value);
        else AppendText(Format(value));
        if (UnixMilliseconds is { } time)
        {
            buffer[length++] = (byte)' ';
            AppendNumber(time);
        }
        buffer[length++] = (byte)'\n';
    }

    /// <summary>A whole sample; none if the value is not known.</summary>
    public void Sample(ReadOnlySpan<byte> labels, double? value)
    {
        if (value is { } known) Series(labels).Value(known);
    }

    public async ValueTask FlushAsync(CancellationToken cancel)
    {
        await output.WriteAsync(buffer.AsMemory(0, length), cancel).ConfigureAwait(false);
        length = 0;
    }

    public void Dispose() => ArrayPool<byte>.Shared.Return(buffer);

    public static byte[] Encode(params ReadOnlySpan<(string Label, string Value)> labels)
    {
        var text = new DefaultInterpolatedStringHandler(0, 0, null, stackalloc char[256]);
        foreach (var (label, value) in labels)
        {
            if (!text.Text.IsEmpty) text.AppendLiteral(",");
            text.AppendLiteral(label);
            text.AppendLiteral("=\"");
            text.AppendLiteral(value.AsSpan().ContainsAny(Escaped) ? Escape(value) : value);
            text.AppendLiteral("\"");
        }
        var bytes = GC.AllocateUninitializedArray<byte>(Encoding.UTF8.GetByteCount(text.Text));
        Encoding.UTF8.GetBytes(text.Text, bytes);
        text.Clear();
        return bytes;
    }

    public static string Format(double value) =>
        double.IsInfinity(value) ? value > 0 ? "+Inf" : "-Inf" : value.ToString(CultureInfo.InvariantCulture);

    /// <returns>The first row that is not written.</returns>
    int WriteBlock<T>(MetricFamily<T> family, IReadOnlyList<T> rows, int next)
    {
        for (var count = rows.Count; next < count && length < Block; next++) family.Write(this, rows[next]);
        return next;
    }

    static string Escape(string value) => value.Replace("\\", @"\\", StringComparison.Ordinal)
        .Replace("\"", "\\\"", StringComparison.Ordinal).Replace("\n", @"\n", StringComparison.Ordinal);

    void AppendText(string text)
    {
        var written = Encoding.UTF8.GetBytes(text, Reserve(3 * text.Length + NumberBytes));
        length += written;
    }

    void AppendNumber(long number)
    {
        Utf8Formatter.TryFormat(number, buffer.AsSpan(length), out var written);
        length += written;
    }

    Span<byte> Reserve(int bytes)
    {
        if (buffer.Length - length < bytes) Grow(bytes);
        return buffer.AsSpan(length);
    }

    void Grow(int bytes)
    {
        var larger = ArrayPool<byte>.Shared.Rent(2 * (length + bytes));
        buffer.AsSpan(0, length).CopyTo(larger);
        ArrayPool<byte>.Shared.Return(buffer);
        buffer = larger;
    }
}

/// <summary>A metric, and how a row gives its samples. It is a counter if its name ends in <c>_total</c>, and else a gauge.</summary>
/// <param name="Help">One line, without backslashes.</param>
sealed record MetricFamily<T>(string Name, string Help, Action<MetricsText, T> Write);
