using ActorCluster.Protocol;

namespace ActorCluster.Grains;

/// <summary>Computes <see cref="Turn.Id"/>. Handlers use it as an idempotency key, so one caller must not be able to produce another's.</summary>
static class TurnIds
{
    public static string Of(Turn turn, GrainRequest request, uint partition) => FormattableString.Invariant(Format(turn, request, partition));

    static FormattableString Format(Turn turn, GrainRequest request, uint partition)
    {
        if (request.Call?.Transaction is { Origin.Length: > 0 } transaction) return $"{transaction.Origin}#{transaction.Path:x16}";
        if (request.Session is { Principal: > Principals.Node } bound) return $"{partition}/{bound.SessionId}/{bound.Sequence}/{bound.Principal:x}";
        if (request.Session is { } session) return $"{partition}/{session.SessionId}/{session.Sequence}";
        if (request.Call?.Tick is { } tick) return $"{turn.Grain.Kind}/{turn.Grain.Identity}/{tick.Name}/{tick.DueMs}";
        return $"{turn.Grain.Address}/{turn.Number}";
    }
}
