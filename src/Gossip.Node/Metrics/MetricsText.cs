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
sealed class MetricsText(Stream output)
{
    public const string ContentType = "text/plain; version=0.0.4; charset=utf-8";

    /// <summary>Small enough to stay in the processor's cache until it is compressed, in one piece.</summary>
    const int Block = 31 << 10;

    /// <summary>The longest number, with the brace and the spaces around it.</summary>
    const int NumberBytes = 40;

    const int RowsAtOnce = 256;

    static readonly SearchValues<char> Escaped = SearchValues.Create("\\\"\n");

    byte[] buffer = new byte[2 * Block], name = [];
    int length;
    string? header;

    /// <summary>For the samples that follow; null lets Prometheus use the time of the scrape.</summary>
    public long? UnixMilliseconds { get; set; }

    public Task WriteAsync<T>(IEnumerable<MetricFamily<T>> families, IEnumerable<T> rows, CancellationToken cancel) =>
        WriteChunksAsync(families, Chunks(rows), cancel);

    /// <summary>One long array would be a large object, and those bring on full garbage collections.</summary>
    public static T[][] Chunks<T>(IEnumerable<T> rows) => [.. rows.Chunk(RowsAtOnce)];

    /// <summary>Writes all samples of one family before the next, as the format demands.</summary>
    public async Task WriteChunksAsync<T>(IEnumerable<MetricFamily<T>> families, T[][] chunks, CancellationToken cancel)
    {
        if (chunks.Length == 0) return;
        foreach (var family in families)
        {
            Family(family.Name, family.Name.EndsWith("_total", StringComparison.Ordinal) ? "counter" : "gauge", family.Help);
            foreach (var rows in chunks)
                for (var next = 0; (next = WriteBlock(family, rows, next)) < rows.Length;) await FlushAsync(cancel).ConfigureAwait(false);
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
        if (labels.IsEmpty) return this;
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

    public void Value(long value)
    {
        EndLabels();
        if (value is >= 0 and <= 9) buffer[length++] = (byte)('0' + value);
        else AppendNumber(value);
        EndSample();
    }

    public void Value(double value)
    {
        EndLabels();
        if (double.IsInteger(value) && Math.Abs(value) < 1L << 53) AppendNumber((long)value);
        else AppendText(Format(value));
        EndSample();
    }

    /// <summary>Such as cores, of millicores. Finding the shortest digits of a double takes five times as long.</summary>
    public void Thousandths(long value)
    {
        EndLabels();
        AppendNumber(value / 1000);
        var rest = value % 1000;
        if (rest > 0) buffer[length++] = (byte)'.';
        for (; rest > 0; rest = rest % 100 * 10) buffer[length++] = (byte)('0' + rest / 100);
        EndSample();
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
    int WriteBlock<T>(MetricFamily<T> family, T[] rows, int next)
    {
        for (; next < rows.Length && length < Block; next++) family.Write(this, rows[next]);
        return next;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    void EndLabels()
    {
        Reserve(2 * NumberBytes);
        if (buffer[length - 1] == '{') length--;
        else buffer[length++] = (byte)'}';
        buffer[length++] = (byte)' ';
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    void EndSample()
    {
        if (UnixMilliseconds is { } time)
        {
            buffer[length++] = (byte)' ';
            AppendNumber(time);
        }
        buffer[length++] = (byte)'\n';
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

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    Span<byte> Reserve(int bytes)
    {
        if (buffer.Length - length < bytes) Array.Resize(ref buffer, 2 * (length + bytes));
        return buffer.AsSpan(length);
    }
}

/// <summary>A metric, and how a row gives its samples. It is a counter if its name ends in <c>_total</c>, and else a gauge.</summary>
/// <param name="Help">One line, without backslashes.</param>
sealed record MetricFamily<T>(string Name, string Help, Action<MetricsText, T> Write);
