using ActorCluster.Raft;

namespace ActorCluster.Engine.Tests.Model;

/// <summary>Turns the calls of clients into messages, because the generator alone rarely puts a deep tree of calls below a message.</summary>
static class Deliveries
{
    /// <summary>Its number is higher than that of any generated grain.</summary>
    static readonly Target Sender = new(100, Form.Json, IsLarge: false);

    static readonly Origin[] Origins = [Origin.Send, Origin.Send, Origin.SendOnce, Origin.Reminder, Origin.Reminder, Origin.Event, Origin.KeyedEvent];

    /// <summary>Replaces a share of the client's calls with a call whose handler sends the original one.</summary>
    public static Step Wrap(Step step, double share, Xoshiro256 random)
    {
        if (step.Op != Op.Call) return step with { Body = [.. step.Body.Select(inner => Wrap(inner, share, random))] };
        Origin[] origins = [.. Origins.Where(origin => step.Target.Form.Has(step.Method, origin))];
        if (origins is [] || !random.Chance(share)) return step;
        var message = step with { Origin = origins[random.Next(origins.Length)] };
        return new Step(Op.Call, [message]) { Target = message.IsTick() ? message.Target : Sender };
    }
}
