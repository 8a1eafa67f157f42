using System.Text;
using Gossip.Core.Replication;
using Gossip.Core.Wire;

namespace Gossip.Core.Tables;

/// <summary>An event that only an object's controller can know of. It is written as a fact, from which every node logs it.</summary>
readonly record struct ControllerEvent(bool IsWarning, string Reason, string Message)
{
    const int MaxLength = 500;

    public byte[] ToBytes() => [IsWarning ? (byte)1 : (byte)0, .. Encoding.UTF8.GetBytes(Codec.Cut($"{Reason} {Message}", MaxLength))];

    /// <summary>Null for a cell that is not there, or holds no event.</summary>
    public static ControllerEvent? Read(Cell? cell) => cell is { Value.Span: [var isWarning, .. var text] } && text.Length <= 4 * MaxLength
        && Encoding.UTF8.GetString(text).Split(' ', 2) is [var reason, var message]
            ? new ControllerEvent(isWarning == 1, reason, message)
            : null;
}
