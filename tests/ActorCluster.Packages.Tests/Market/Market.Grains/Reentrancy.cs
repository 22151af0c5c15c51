namespace Market.Grains;

public sealed class MeetingGrain : Grain<Tally>, IMeeting
{
    readonly TaskCompletionSource _complete = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public async Task<int> Arrive()
    {
        var position = ++State.Count;
        if (position == 2) _complete.SetResult();
        await _complete.Task;
        return position;
    }

    public async Task<int> Ask(string other)
    {
        await Grains.Meeting(other).CallBack(Identity);
        return State.Count;
    }

    public Task CallBack(string asker) => Grains.Meeting(asker).Count();

    public Task Count() => Task.FromResult(++State.Count);
}
