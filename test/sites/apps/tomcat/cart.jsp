<%@ page contentType="text/html; charset=utf-8" import="java.util.*" %><!doctype html>
<%
  if (session.getAttribute("cart") == null) session.setAttribute("cart", new ArrayList<String>());
  List<String> cart = (List<String>) session.getAttribute("cart");
  if (request.getMethod().equals("POST")) cart.add(request.getParameter("tea"));
%>
<title>Cart</title>
<output><%= String.join(", ", cart) %></output>
<form method="post" action="<%= response.encodeURL("cart.jsp") %>">
  <select name="tea"><option>Assam</option><option>Sencha</option></select>
  <button>Order</button>
</form>
