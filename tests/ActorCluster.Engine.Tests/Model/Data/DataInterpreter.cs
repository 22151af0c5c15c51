using ActorCluster.Grains;
using ActorCluster.Grains.Actors;

namespace ActorCluster.Engine.Tests.Model.Data;

/// <summary>Gives the interpreter the protected members and the fields of a grain, whichever base class it has.</summary>
sealed record DataAccess<TCounter>(
    GrainId Id,
    Func<TCounter> Create,
    Func<IList<TCounter>> State,
    DurableDictionary<int, TCounter> Rows,
    DurableList<int> Items,
    Func<IReadOnlyList<GrainReminder>> Reminders,
    Action<Action<IGrainCaller>> Send,
    Action<string, TimeSpan, Action<IGrainCaller>> Remind,
    Func<TimeSpan, TimeSpan, Action, bool, IDisposable> StartTimer,
    Action<Func<BackgroundWork, Task>> RunInBackground,
    Func<TCounter?> GetOne,
    Action<TCounter> SetOne,
    List<TCounter> Many,
    Dictionary<int, string?> LaterTurns);

/// <summary>Executes the steps of a data program in a handler.</summary>
sealed class DataInterpreter<TCounter>(DataAccess<TCounter> grain) where TCounter : class, ICounter
{
    static readonly TimeSpan TickDelay = TimeSpan.FromMilliseconds(10);
    static readonly TimeSpan AfterTheTest = TimeSpan.FromDays(1);

    public long[] Run(DataStep[] steps) => [.. steps.SelectMany(Execute)];

    public DataSnapshot Inspect()
    {
        Dictionary<string, long> values = new() { [DataModel.Items] = grain.Items.Sum() };
        foreach (var (index, counter) in grain.State().Index()) values[$"{new Counter(Store.State, index)}"] = counter.Read();
        foreach (var (index, counter) in grain.Rows) values[$"{new Counter(Store.Rows, index)}"] = counter.Read();
        foreach (var reminder in grain.Reminders()) values[reminder.Name] = 1;
        return new(values, grain.LaterTurns);
    }

    long[] Execute(DataStep step)
    {
        switch (step.Op)
        {
            case DataOp.Read: return [.. CountersOf(step).Select(counter => counter.Read())];
            case DataOp.Threads:
                var reads = ParallelThreads.Run([.. step.Body.Select<DataStep, Func<long[]>>(inner => () => Execute(inner))]);
                return [.. reads.SelectMany(values => values)];
            case DataOp.Throw: throw Interpreter.ExceptionOf(step.Id);
            case DataOp.Create: Create(step); break;
            case DataOp.Add: Add(step, CountersOf(step)); break;
            // All items and all messages are equal, so that the order of the threads does not change the simulation.
            case DataOp.Append: grain.Items.Add(1); break;
            case DataOp.Send: grain.Send(to => _ = to.GetGrain<IMessageCounter>(grain.Id.Identity).Receive()); break;
            case DataOp.Remind: Remind(step); break;
            case DataOp.KeepOne: grain.SetOne(CountersOf(step).Single()); break;
            case DataOp.KeepMany:
                grain.Many.Clear();
                grain.Many.AddRange(CountersOf(step));
                break;
            case DataOp.AddToOne: grain.GetOne()?.Add(step.Id); break;
            case DataOp.AddToMany: Add(step, grain.Many); break;
            case DataOp.Timer or DataOp.TimerByKey: grain.StartTimer(TickDelay, Timeout.InfiniteTimeSpan, LaterTurn(step), true); break;
            default: StartBackgroundWork(step, LaterTurn(step)); break;
        }

        return [];
    }

    List<TCounter> CountersOf(DataStep step) =>
        [.. step.Counters.Select(counter => counter.Store == Store.State ? grain.State()[counter.Index] : grain.Rows[counter.Index])];

    static void Add(DataStep step, List<TCounter> counters) => counters.ForEach(counter => counter.Add(step.Id));

    void Create(DataStep step)
    {
        foreach (var counter in step.Counters)
        {
            if (counter.Store == Store.State) grain.State().Add(grain.Create());
            else grain.Rows.Add(counter.Index, grain.Create());
        }
    }

    void Remind(DataStep step) => grain.Remind(step.Reminder, AfterTheTest, to => _ = to.GetGrain<IDataSteps>(grain.Id).Run([]));

    Action LaterTurn(DataStep step)
    {
        var captured = CountersOf(step);
        return () =>
        {
            grain.LaterTurns[step.Id] = null;
            Remind(step);
            captured.ForEach(counter => counter.Read());
            Add(step, step.Op is DataOp.Timer or DataOp.Background ? captured : CountersOf(step));
        };
    }

    void StartBackgroundWork(DataStep step, Action turn) => grain.RunInBackground(async work =>
    {
        try
        {
            await work.RunTurnAsync(turn);
        }
        catch (GrainCallException e)
        {
            grain.LaterTurns[step.Id] = e.Message;
        }
    });
}
