namespace ActorCluster.Workflows;

/// <summary>
/// The <see cref="IGrainCaller"/> to mock in a unit test of code that uses workflows. The <c>Workflow</c> extension methods of
/// <see cref="WorkflowHandles"/> call the methods of this interface.
/// </summary>
public interface IMockableWorkflowCaller : IMockableGrainCaller
{
    /// <summary>Returns the test's replacement for the handle of an instance.</summary>
    IWorkflowHandle<TWorkflow> Workflow<TWorkflow>(string id) where TWorkflow : Workflow;

    /// <summary>Returns the test's replacement for the handle of an instance, by the name of its workflow.</summary>
    IWorkflowHandle Workflow(string name, string id);
}
