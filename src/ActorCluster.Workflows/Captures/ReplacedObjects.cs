using Microsoft.Extensions.Logging;

namespace ActorCluster.Workflows;

/// <summary>
/// The objects that a step has changed, and that the code has then replaced with the step's result. Another reference to such an object shows the
/// change only in the execution that ran the step, so that execution must be replayed before it uses one, and before it ends.
/// </summary>
sealed partial class ReplacedObjects
{
    readonly Dictionary<object, (string Step, string Variable, bool HasChange)> _objects = new(ReferenceEqualityComparer.Instance);

    /// <summary>Whether any of them has a change that a replay would not reproduce, and whether an operation has captured one.</summary>
    bool _haveChanges;
    bool _areChangesUsed;

    public bool NeedReplay(bool hasEnded) => _areChangesUsed || (_haveChanges && hasEnded);

    public void Add(object replaced, Variable variable, Operation step)
    {
        _objects[replaced] = (step.ToString(), variable.Name, step.HasRunHere);
        _haveChanges |= step.HasRunHere;
    }

    /// <summary>Looks for the objects among those that new operations have captured.</summary>
    public void Check(IEnumerable<object> captured, string workflow, string id, ILogger logger)
    {
        if (_objects.Count == 0) return;
        foreach (var value in captured)
        {
            if (!_objects.Remove(value, out var replaced)) continue;
            _areChangesUsed |= replaced.HasChange;
            if (!replaced.HasChange) LogOutdated(logger, workflow, id, replaced.Variable, replaced.Step);
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Workflow {Workflow}/{WorkflowId}: an operation uses another reference to the earlier object of '{Variable}', which "
            + "lacks the change that the {Step} has made. Only that step's result has it")]
    static partial void LogOutdated(ILogger logger, string workflow, string workflowId, string variable, string step);
}
