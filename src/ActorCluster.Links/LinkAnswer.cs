using ActorCluster.Protocol.Links;

namespace ActorCluster.Links;

/// <summary>Specifies how a request ended.</summary>
enum LinkOutcome
{
    Answered,

    /// <summary>The request never left this process.</summary>
    NotSent,

    /// <summary>The request was sent, and its outcome is unknown.</summary>
    Unknown,
}

/// <summary>The response to a request, or the reason why there is none.</summary>
/// <param name="Outcome">How the request ended.</param>
/// <param name="Message">The response, if there is one.</param>
/// <param name="Why">A human-readable reason if there is no response.</param>
readonly record struct LinkAnswer(LinkOutcome Outcome, LinkMessage? Message, string Why);
