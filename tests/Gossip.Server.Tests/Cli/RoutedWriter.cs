using System.Text;

namespace Gossip.Cli.Tests;

/// <summary>Stands in for a console stream, so that commands which run at the same time each have their own output.</summary>
sealed class RoutedWriter(TextWriter fallback) : TextWriter
{
    readonly AsyncLocal<TextWriter?> target = new();

    public override Encoding Encoding => Encoding.UTF8;

    TextWriter Current => target.Value ?? fallback;

    /// <summary>Holds for the calling async method, and for all that it starts.</summary>
    public void RouteTo(TextWriter writer) => target.Value = writer;

    public override void Write(char value) => Current.Write(value);

    public override void Write(string? value) => Current.Write(value);

    public override void Write(char[] buffer, int index, int count) => Current.Write(buffer, index, count);

    public override void Flush() => Current.Flush();
}
