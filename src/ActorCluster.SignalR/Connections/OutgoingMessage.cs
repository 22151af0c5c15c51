using Microsoft.AspNetCore.SignalR;

namespace ActorCluster.SignalR;

/// <summary>A serialized message, which all its recipients share.</summary>
sealed class OutgoingMessage(IReadOnlyList<Payload> payloads)
{
    public SerializedHubMessage Serialized => field ??= new([.. payloads.Select(p => new SerializedMessage(p.Protocol, p.Data.Memory))]);

    /// <summary>Returns the size that the message has in a connection's buffer, or null if it was not serialized in that protocol.</summary>
    public int? SizeIn(string protocol)
    {
        for (var i = 0; i < payloads.Count; i++)
            if (payloads[i].Protocol == protocol) return payloads[i].Data.Length + BackplaneLimits.OverheadBytes;
        return null;
    }
}
