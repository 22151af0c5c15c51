using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Interfaces;

public interface IListener : IGrainWithStringKey
{
    Task Hear(string text);

    Task<string[]> Heard();
}

public interface ISpeaker : IGrainWithStringKey
{
    Task Admit(IListener listener);

    Task<IListener[]> Audience();

    Task Say(string text);

    Task Say(string text, bool waits);
}

public interface IPerson : IListener, ISpeaker
{
    Task Follow(ISpeaker speaker);
}

public interface IRobot : IListener;

public sealed class SocialState
{
    public HashSet<IListener> Audience { get; } = [];

    public Dictionary<ISpeaker, int> Followed { get; } = [];
}

public abstract class ListenerGrain : Grain<SocialState>, IListener
{
    public async Task Hear(string text) => GetList<string>("heard").Add(text);

    public async Task<string[]> Heard() => [.. GetList<string>("heard")];
}

public sealed class RobotGrain : ListenerGrain, IRobot;

public sealed class PersonGrain : ListenerGrain, IPerson
{
    public Task Follow(ISpeaker speaker)
    {
        State.Followed[speaker] = State.Followed.GetValueOrDefault(speaker) + 1;
        return speaker.Admit(this.AsReference<IListener>());
    }

    public Task Admit(IListener listener) => Task.FromResult(State.Audience.Add(listener));

    public Task<IListener[]> Audience() => Task.FromResult(State.Audience.ToArray());

    public Task Say(string text) => Say(text, waits: false);

    public async Task Say(string text, bool waits)
    {
        foreach (var listener in State.Audience)
        {
            if (waits) await listener.Hear(text);
            else Send(to => to.GetGrain(listener).Hear(text));
        }
    }
}
