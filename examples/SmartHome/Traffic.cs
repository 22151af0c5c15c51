using System.Collections.Concurrent;
using Proto;

namespace SmartHome;

/// <summary>Receiver middleware that counts the messages of this node's actors by type.</summary>
sealed class Traffic
{
    public ConcurrentDictionary<string, int> Counts { get; } = new(StringComparer.Ordinal);

    public Receiver Count(Receiver next) => (context, envelope) =>
    {
        Counts.AddOrUpdate(envelope.Message.GetType().FullName!, 1, (_, count) => count + 1);
        return next(context, envelope);
    };
}
