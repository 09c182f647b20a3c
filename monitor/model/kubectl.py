"""How a printed command reaches a cluster from an operator's shell."""

from dataclasses import dataclass

from monitor.model.text import quoted


@dataclass(frozen=True, slots=True)
class Kubectl:
    """The options that select a cluster.

    Attributes:
        context: empty for the current one.
        kubeconfig: its path; empty for the default places.
    """

    context: str = ""
    kubeconfig: str = ""

    @property
    def command(self) -> str:
        """``kubectl`` with these options."""
        return self._with_options("kubectl", "--context")

    @property
    def helm(self) -> str:
        """``helm`` with these options."""
        return self._with_options("helm", "--kube-context")

    def _with_options(self, program: str, context_option: str) -> str:
        options = {"--kubeconfig": self.kubeconfig, context_option: self.context}
        return program + "".join(f" {option} {quoted(value)}" for option, value in options.items() if value)
