using System.Globalization;
using ActorCluster.Protocol;
using Proto.Remote;
using MessageHeader = Proto.MessageHeader;

namespace ActorCluster.Links.Access;

/// <summary>Carries the principal of a client that sends a request directly to an actor. Only the receiving node can write this header.</summary>
static class PrincipalHeader
{
    const string Name = ClientPass.Prefix + "principal";

    /// <summary>Returns the headers that name a principal.</summary>
    public static IReadOnlyDictionary<string, string> Write(ulong principal) =>
        new Dictionary<string, string>(StringComparer.Ordinal) { [Name] = principal.ToString(CultureInfo.InvariantCulture) };

    /// <summary>Returns the principal that a message's headers name, or <see cref="Principals.None"/>.</summary>
    public static ulong Read(MessageHeader headers) =>
        ulong.TryParse(headers.GetOrDefault(Name), NumberStyles.None, CultureInfo.InvariantCulture, out var principal) ? principal : Principals.None;
}
