using Stateless;

namespace Programs.Libraries;

public interface IDoor : IGrain
{
    Task<int> Push();
}

public enum DoorPosition { Closed, Open }

public sealed class DoorState
{
    public DoorPosition Position { get; set; }
    public int Openings { get; set; }
}

public sealed class DoorGrain : Grain<DoorState>, IDoor
{
    readonly StateMachine<DoorPosition, string> _machine;

    public DoorGrain()
    {
        _machine = new(() => State.Position, position => State.Position = position);
        _machine.Configure(DoorPosition.Closed).Permit("push", DoorPosition.Open);
        _machine.Configure(DoorPosition.Open).Permit("push", DoorPosition.Closed).OnEntry(() => State.Openings++);
    }

    public Task<int> Push()
    {
        _machine.Fire("push");
        return Task.FromResult(State.Openings);
    }
}

sealed class StatelessMachine : CorrectProgram
{
    public override async Task RunAsync(Run run)
    {
        for (var door = 0; door < run.Scale; door++)
        {
            foreach (var n in run.CallNumbers) Assert.Equal((n + 1) / 2, await run.Grain<IDoor>($"-{door}").Push());
        }
    }
}
